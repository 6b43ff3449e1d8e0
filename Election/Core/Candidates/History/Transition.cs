using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.History;

/// <summary>
/// Records how a node became the leader, as measured by that node. Transitions are stored in the election's ledger.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Transition
{
    /// <summary>The name of the ledger log that holds the transitions, oldest first.</summary>
    internal const string Log = "history";

    /// <summary>
    /// The number of entries that the history log retains. A term may write two entries, and the later one supersedes
    /// the earlier.
    /// </summary>
    internal const int Kept = 400;

    private const int MaxSteps = 20;

    /// <summary>Gets the fencing token of the new term.</summary>
    public required long Term { get; init; }

    /// <summary>Gets the node ID of the new leader.</summary>
    public required string Node { get; init; }

    /// <summary>Gets the time at which the term started, by the new leader's wall clock. For display only.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>Gets the fencing token of the previous term, or 0 if it is unknown.</summary>
    public long PreviousTerm { get; init; }

    /// <summary>Gets the node ID of the previous leader, or null if it is unknown.</summary>
    public string? PreviousNode { get; init; }

    /// <summary>
    /// Gets the reason why the previous term ended: <c>first</c> (there was no previous term), <c>resigned</c>,
    /// <c>preempted</c>, <c>stopped</c>, <c>released</c> (the lease was released, but the reason was not recorded in
    /// time), <c>died</c> (the leader's process exited), <c>disconnected</c> (its connection or session ended),
    /// <c>expired</c> (it became unresponsive), <c>lost</c> or <c>unknown</c>.
    /// </summary>
    [AllowNull]
    public string Reason { get; init => field = value ?? "unknown"; } = "unknown";

    /// <summary>
    /// Gets the time without a working leader in milliseconds, as measured by the new leader, or null if it is unknown.
    /// </summary>
    public double? LeaderlessMs { get; init; }

    /// <summary>
    /// Gets a value indicating whether <see cref="LeaderlessMs"/> is only a lower bound. This is the case if the
    /// previous leader became unresponsive, because the time is then measured from the end of its trust window or
    /// its connection. After a store outage, that end is an estimate.
    /// </summary>
    public bool IsAtLeast { get; init; }

    /// <summary>
    /// Gets the timed steps of the leadership transition in order. The list is empty if nothing was measured.
    /// </summary>
    [AllowNull]
    public IReadOnlyList<TransitionStep> Steps { get; init => field = value ?? []; } = [];

    /// <summary>The new leader's <see cref="DeploymentName"/> as text, or null if it has none.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Deployment { get; init; }

    /// <inheritdoc cref="Succession.FollowsOutage"/>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool FollowsOutage { get; init; }

    /// <inheritdoc cref="Succession.FollowsSessionEnd"/>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool FollowsSessionEnd { get; init; }

    /// <summary>
    /// How much longer than <see cref="LeaderlessMs"/> the time without a leader may have been, if that value is only a
    /// lower bound.
    /// </summary>
    [JsonIgnore]
    internal double SilenceMs => IsAtLeast ? Steps.Where(s => s.Name == "silence").Sum(s => s.Ms) : 0;

    /// <summary>Whether there was a previous leader whose term ended without a handover.</summary>
    [JsonIgnore]
    internal bool IsUnplanned =>
        PreviousNode is not null && Reason is ("died" or "disconnected" or "expired" or "lost" or "unknown");

    /// <summary>Whether the previous leader handed over deliberately instead of failing.</summary>
    [JsonIgnore]
    internal bool IsHandover => Reason is "resigned" or "preempted" or "stopped" or "released";

    /// <summary>Reads the transitions of an election from the store, oldest first and one per term.</summary>
    internal static async Task<IReadOnlyList<Transition>> ReadAllAsync(
        ILedger ledger, string election, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(ledger);
        var entries =
            (await ledger.ReadLogAsync(election, Log, cancellationToken)).Select(FromJson).OfType<Transition>();
        return [.. entries.GroupBy(e => e.Term).Select(g => g.Last()).OrderBy(e => e.Term)];
    }

    internal string ToJson() => JsonSerializer.Serialize(this, TransitionJson.Default.Transition);

    /// <summary>
    /// Parses a history entry, or returns null if it is invalid, so that one corrupt entry does not hide the others.
    /// </summary>
    internal static Transition? FromJson(string json)
    {
        // The serializer does not enforce nullable annotations on list elements.
        if (UntrustedJson.Parse(json, TransitionJson.Default.Transition) is not { } parsed ||
            parsed.Steps.Any(s => s is null))
            return null;
        return parsed with
        {
            Node = UntrustedText.Line(parsed.Node),
            PreviousNode = UntrustedText.Line(parsed.PreviousNode),
            Reason = UntrustedText.Line(parsed.Reason),
            Steps = [.. parsed.Steps.Take(MaxSteps).Select(s => s with { Name = UntrustedText.Line(s.Name) })],
        };
    }
}

/// <summary>One measured step of a leadership transition.</summary>
/// <param name="Name">
/// The name of the step: <c>silence</c> (from the old leader's last sign of life to the end of its trust window),
/// <c>drain</c> (from the stop signal until the old leader's work finished), <c>release</c>, <c>grant</c> or <c>first
/// job</c>.
/// </param>
/// <param name="Ms">The duration of the transition step in milliseconds.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TransitionStep(string Name, double Ms);

// Other applications can write to the ledger, so reject null in non-nullable properties before it reaches the election
// page.
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(Transition))]
internal sealed partial class TransitionJson : JsonSerializerContext;
