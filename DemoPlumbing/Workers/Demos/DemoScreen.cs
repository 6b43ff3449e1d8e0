namespace AspireElection.DemoPlumbing;

/// <summary>
/// Prints the output of several nodes to one terminal, with a prefix and, if supported, a color per node.
/// </summary>
internal sealed class DemoScreen(LineWriter lines, bool useColors)
{
    private const string Bold = "1";

    private static readonly string[] Colors = ["36", "33", "35", "32", "34"];

    /// <summary>Prints a line of the demo's narration.</summary>
    public void Narrate(string text) => lines.Write(Colorize($"▶ {text}", Bold));

    /// <summary>Prints a line from the node with the 1-based index <paramref name="number"/>.</summary>
    public void WriteNodeLine(int number, string text) =>
        lines.Write($"{Colorize($"n{number} │", Colors[(number - 1) % Colors.Length])} {text}");

    private string Colorize(string text, string color) => useColors ? $"\e[{color}m{text}\e[0m" : text;
}
