namespace AspireElection.Benchmarks.Report;

/// <summary>Formats a Markdown table with padded columns, so that it is also readable in a terminal.</summary>
internal static class TextTable
{
    /// <param name="headers">The column headers. A trailing colon right-aligns the column.</param>
    /// <param name="rows">The rows, each with one cell per header.</param>
    public static string Of(IReadOnlyList<string> headers, IEnumerable<IReadOnlyList<string>> rows)
    {
        var isRightAligned = headers.Select(h => h.EndsWith(':')).ToList();
        var all = rows.Prepend([.. headers.Select(h => h.TrimEnd(':'))]).ToList();
        var widths = headers.Select((_, column) => Math.Max(3, all.Max(r => r[column].Length))).ToList();
        string Pad(string cell, int i) => isRightAligned[i] ? cell.PadLeft(widths[i]) : cell.PadRight(widths[i]);
        string Rule(int width, int i) => new string('-', width + 1) + (isRightAligned[i] ? ':' : '-');
        var lines = all.ConvertAll(row => $"| {string.Join(" | ", row.Select(Pad))} |");
        lines.Insert(1, $"|{string.Join('|', widths.Select(Rule))}|");
        return string.Join('\n', lines);
    }
}
