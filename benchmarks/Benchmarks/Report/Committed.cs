using System.Text.Json;
using System.Text.Json.Serialization;

namespace AspireElection.Benchmarks.Report;

/// <summary>The contents of <c>committed.json</c>.</summary>
/// <param name="Full">The last full benchmark run that was committed.</param>
/// <param name="Quick">The committed ratios (figure to baseline) that <c>--quick</c> runs are compared with.</param>
internal sealed record Committed(Findings? Full, QuickRatios? Quick)
{
    private static readonly JsonSerializerOptions s_jsonOptions = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Reads the committed results, or returns empty results if the file does not exist.</summary>
    public static Committed Read(string file) => ReadFile<Committed>(file) ?? new Committed(null, null);

    public static T? ReadFile<T>(string file)
        where T : class =>
            File.Exists(file) ? JsonSerializer.Deserialize<T>(File.ReadAllText(file), s_jsonOptions) : null;

    public static void WriteFile<T>(string file, T content) =>
        File.WriteAllText(file, JsonSerializer.Serialize(content, s_jsonOptions) + '\n');

    /// <summary>
    /// Merges new benchmark results into the committed ones. Each figure's ratio to its baseline is the median of all
    /// <c>--quick</c> runs, which filters out noise.
    /// </summary>
    public static Committed From(Findings? full, QuickHistory? quick, Committed previous) => new(
        full ?? previous.Full,
        quick is null
            ? previous.Quick
            : new QuickRatios(quick.Commit, quick.Last.Began, quick.Last.Machine, quick.Medians));
}
