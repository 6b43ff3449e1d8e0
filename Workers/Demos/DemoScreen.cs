using AspireElection.Workers.Output;

namespace AspireElection.Workers.Demos;

/// <summary>
/// Prints the output of several nodes to one terminal, with a prefix and, if supported, a color per node.
/// </summary>
internal sealed class DemoScreen(LineWriter lines, bool colours)
{
    private const string Bold = "1";

    private static readonly string[] Colours = ["36", "33", "35", "32", "34"];

    /// <summary>Whether to use colors: the output is a terminal and NO_COLOR is not set.</summary>
    public static bool HasColours => Terminal.SupportsColor && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR"));

    /// <summary>Prints a line of the demo's narration.</summary>
    public void Say(string text) => lines.Write(Painted($"▶ {text}", Bold));

    /// <summary>Prints a line from the node with the 1-based index <paramref name="number"/>.</summary>
    public void Line(int number, string text) => lines.Write($"{Painted($"n{number} │", Colours[(number - 1) % Colours.Length])} {text}");

    private string Painted(string text, string colour) => colours ? $"\e[{colour}m{text}\e[0m" : text;
}
