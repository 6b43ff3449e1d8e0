using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.History;

/// <summary>How the seat came to a leader, as that leader measured it; kept in the election's ledger.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Transition
{
    /// <summary>The log of the ledger in which transitions stand, oldest first.</summary>
    public const string Log = "history";

    /// <summary>How many entries the log keeps; a term may take two, of which the later counts.</summary>
    public const int Kept = 400;

    private const int MostSteps = 20;

    /// <summary>The fencing token of the term that began.</summary>
    public required long Term { get; init; }

    /// <summary>Who leads in it.</summary>
    public required string Node { get; init; }

    /// <summary>When it began, by its leader's wall clock; for people, never for decisions.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>The term before, 0 when none is known.</summary>
    public long PreviousTerm { get; init; }

    /// <summary>Who led before; null when nobody is known to.</summary>
    public string? PreviousNode { get; init; }

    /// <summary>
    /// Why the term before ended: <c>first</c> (there was none), <c>resigned</c>, <c>preempted</c>, <c>stopped</c>,
    /// <c>released</c> (its leader gave the seat back, and why did not arrive in time),
    /// <c>died</c> (its process was seen to end), <c>expired</c> (its leader fell silent), <c>lost</c>, or <c>unknown</c>.
    /// </summary>
    [AllowNull]
    public string Reason { get; init => field = value ?? "unknown"; } = "unknown";

    /// <summary>For how long no leader was at work, in milliseconds, as far as the new leader can tell; null when it cannot.</summary>
    public double? LeaderlessMs { get; init; }

    /// <summary>Whether <see cref="LeaderlessMs"/> may have been longer: the leader before fell silent, and could trust in its term until then.</summary>
    public bool IsAtLeast { get; init; }

    /// <summary>The parts of the hand-over in their order; empty where nothing was measured.</summary>
    [AllowNull]
    public IReadOnlyList<TransitionStep> Steps { get; init => field = value ?? []; } = [];

    /// <summary>By how much longer than <see cref="LeaderlessMs"/> it may have been, where that is not known.</summary>
    [JsonIgnore]
    internal double SilenceMs => IsAtLeast ? Steps.Where(s => s.Name == "silence").Sum(s => s.Ms) : 0;

    /// <summary>Somebody led before, and did not hand over.</summary>
    [JsonIgnore]
    internal bool IsUnplanned => PreviousNode is not null && Reason is ("died" or "expired" or "lost" or "unknown");

    /// <summary>What became of who led before, for the log.</summary>
    [JsonIgnore]
    internal string EndingInWords => Reason switch
    {
        "died" => "has ended",
        "lost" => "lost the seat",
        _ => "fell silent",
    };

    /// <summary>For how long nobody led, for the log.</summary>
    [JsonIgnore]
    internal string GapInWords => LeaderlessMs is { } gap
        ? FormattableString.Invariant($"{gap / 1000:0.00}{(IsAtLeast ? FormattableString.Invariant($" to {(gap + SilenceMs) / 1000:0.00}") : "")} s")
        : "a time that is not known";

    /// <summary>The transitions that the ledger holds, oldest first, one for each term; asks the store.</summary>
    public static async Task<IReadOnlyList<Transition>> ReadAllAsync(ILedger ledger, string election, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(ledger);
        var entries = (await ledger.ReadLogAsync(election, Log, cancellationToken)).Select(FromJson).OfType<Transition>();
        return [.. entries.GroupBy(e => e.Term).Select(g => g.Last()).OrderBy(e => e.Term)];
    }

    internal string ToJson() => JsonSerializer.Serialize(this, TransitionJson.Default.Transition);

    /// <summary>Null for what is no transition: one damaged entry must not hide the others.</summary>
    internal static Transition? FromJson(string json)
    {
        // What is declared without null may still hold some in a list.
        if (ForeignJson.Parse(json, TransitionJson.Default.Transition) is not { } read || read.Steps.Any(s => s is null))
            return null;
        return read with
        {
            Node = ForeignText.Line(read.Node),
            PreviousNode = ForeignText.Line(read.PreviousNode),
            Reason = ForeignText.Line(read.Reason),
            Steps = [.. read.Steps.Take(MostSteps).Select(s => s with { Name = ForeignText.Line(s.Name) })],
        };
    }
}

/// <summary>A part of a hand-over.</summary>
/// <param name="Name">
/// <c>silence</c> (from the last sign of the old leader to the end of its trust), <c>drain</c> (from the signal to the
/// end of the old leader's work), <c>release</c>, <c>grant</c>, or <c>first job</c>.
/// </param>
/// <param name="Ms">How long it took, in milliseconds.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TransitionStep(string Name, double Ms);

// Others may write into the ledger: an entry whose node is null would be met by whoever shows it.
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(Transition))]
internal sealed partial class TransitionJson : JsonSerializerContext;
