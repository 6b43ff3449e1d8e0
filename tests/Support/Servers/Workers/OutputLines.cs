namespace AspireElection.Tests.Workers;

/// <summary>Searches the output of a process.</summary>
internal static class OutputLines
{
    public static int IndexOfLine(this IReadOnlyList<string> lines, string text)
    {
        var index = lines.ToList().FindIndex(l => l.Contains(text, StringComparison.Ordinal));
        Assert.True(index >= 0, $"No line contains '{text}':\n{string.Join('\n', lines)}");
        return index;
    }
}
