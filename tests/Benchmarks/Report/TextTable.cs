namespace AspireElection.Benchmarks.Report;

/// <summary>Formats a Markdown table with padded columns, so that it is also readable in a terminal.</summary>
internal static class TextTable
{
    /// <param name="heads">The column headers. A trailing colon right-aligns the column.</param>
    /// <param name="rows">The rows, each with one cell per header.</param>
    public static string Of(IReadOnlyList<string> heads, IEnumerable<IReadOnlyList<string>> rows)
    {
        var right = heads.Select(h => h.EndsWith(':')).ToList();
        var all = rows.Prepend([.. heads.Select(h => h.TrimEnd(':'))]).ToList();
        var widths = heads.Select((_, column) => Math.Max(3, all.Max(r => r[column].Length))).ToList();
        var lines = all.ConvertAll(row => $"| {string.Join(" | ", row.Select((cell, i) => right[i] ? cell.PadLeft(widths[i]) : cell.PadRight(widths[i])))} |");
        lines.Insert(1, $"|{string.Join('|', widths.Select((width, i) => right[i] ? new string('-', width + 1) + ':' : new string('-', width + 2)))}|");
        return string.Join('\n', lines);
    }
}
