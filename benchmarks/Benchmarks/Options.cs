using System.Globalization;

namespace AspireElection.Benchmarks;

/// <summary>The command-line options.</summary>
/// <param name="Quick">
/// Whether to run few rounds, in under two minutes, and compare each figure's ratio to its baseline with the committed
/// ratio.
/// </param>
/// <param name="Rounds">The number of rounds per measurement.</param>
/// <param name="Only">The benchmark parts to run, or empty for all parts.</param>
/// <param name="List">Whether to list the benchmark parts instead of measuring.</param>
/// <param name="CommitTable">
/// Whether to copy the results of the last full and quick runs to the docs instead of measuring.
/// </param>
internal sealed record Options(bool Quick, int Rounds, IReadOnlyList<string> Only, bool List, bool CommitTable)
{
    private const int MaxRounds = 10_000;

    /// <summary>
    /// Parses the arguments. Throws a <see cref="FormatException"/> with a one-line message if one is invalid.
    /// </summary>
    public static Options Parse(string[] arguments, IReadOnlyList<string> parts)
    {
        var (quick, list, commit) = (false, false, false);
        int? rounds = null;
        var only = new List<string>();
        var remaining = new Queue<string>(arguments);
        while (remaining.TryDequeue(out var flag))
        {
            switch (flag)
            {
                case "--quick": quick = true; break;
                case "--list": list = true; break;
                case "--commit-table": commit = true; break;
                case "--rounds": rounds = ParseRounds(ReadValue(flag, remaining)); break;
                case "--only": only.Add(ValidatePart(ReadValue(flag, remaining), parts)); break;
                default: throw new FormatException($"Unknown flag {flag}; see ./run bench --help");
            }
        }

        return new Options(quick, rounds ?? (quick ? 20 : 100), only, list, commit);
    }

    private static string ReadValue(string flag, Queue<string> remaining) =>
        remaining.TryDequeue(out var value) && value.Length > 0
            ? value
            : throw new FormatException($"{flag} needs a value; see ./run bench --help");

    private static int ParseRounds(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) &&
            count is >= 1 and <= MaxRounds
            ? count
            : throw new FormatException($"--rounds must be a number from 1 to {MaxRounds}, not '{text}'");

    private static string ValidatePart(string part, IReadOnlyList<string> parts) =>
        parts.Contains(part)
            ? part
            : throw new FormatException($"--only: unknown part '{part}'; allowed: {string.Join(", ", parts)}");
}
