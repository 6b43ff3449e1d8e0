using System.Reflection;
using System.Text.Json.Serialization;
using AspireElection.Jobs;

namespace AspireElection.DemoPlumbing;

/// <summary>An election in the response to <c>GET /election</c>.</summary>
internal sealed record ElectionResponse(
    string Election,
    string Store,
    string NodeId,
    string InstanceId,
    string Role,
    long Term,
    bool IsLeader,
    LeaderResponse? Leader,
    long LeaseRemainingMs,
    int Priority,
    int Transitions,
    IReadOnlyList<MemberResponse> Members,
    string? Version,
    double? StoreRoundTripMs,
    bool IsStandby)
{
    /// <summary>The application's version, without the commit hash.</summary>
    private static readonly string? s_version =
        typeof(ElectionResponse).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion.Split('+')[0];

    public static ElectionResponse From(ElectionSnapshot snapshot, bool isStandby) => new(
        snapshot.Election,
        snapshot.Store,
        snapshot.Id.NodeId,
        snapshot.Id.InstanceId,
        FormatRole(snapshot.Role),
        snapshot.Term,
        snapshot.IsLeader,
        snapshot.Leader is { } leader
            ? new LeaderResponse(leader.NodeId, leader.Address, leader.Term, leader.Since)
            : null,
        Math.Max(0, (long)snapshot.LeaseRemaining.TotalMilliseconds),
        snapshot.Priority,
        snapshot.Transitions,
        [.. snapshot.Members.Select(m => new MemberResponse(
            m.Id.NodeId, m.Id.InstanceId, m.Address, FormatRole(m.Role),
            m.IsStandby ? null : m.Priority, m.Term, m.Joined, m.LastHeartbeat,
            m.IsStandby))],
        s_version,
        snapshot.StoreRoundTrip is { } roundTrip ? Math.Round(roundTrip.TotalMilliseconds, 3) : null,
        isStandby);

    private static string FormatRole(Role role) => role.ToString().ToLowerInvariant();
}

internal sealed record LeaderResponse(string NodeId, string? Address, long Term, DateTimeOffset Since);

/// <summary>
/// A member in the response to <c>GET /election</c>. A standby node does not report its priority. The field is then
/// omitted, because a client that reads it as an integer would fail on null.
/// </summary>
internal sealed record MemberResponse(
    string NodeId,
    string InstanceId,
    string? Address,
    string Role,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? Priority,
    long Term,
    DateTimeOffset Joined,
    DateTimeOffset LastHeartbeat,
    bool IsStandby);

/// <summary>
/// A job in the response to <c>GET /jobs</c>. Anyone can read it, so it shows that a run has an error, but not the
/// message, which may quote the application's data.
/// </summary>
internal sealed record JobResponse(
    string Job,
    string Schedule,
    string State,
    DateTimeOffset? LastRun,
    long LastTerm,
    string? LastNode,
    string? LastError,
    long Runs,
    DateTimeOffset? NextRun,
    double? LastDurationMs,
    IReadOnlyList<PastRun> LastRuns,
    bool IsPaused,
    DateTimeOffset? LastSuccess)
{
    public static JobResponse From(JobState state) => new(
        state.Job, state.Schedule, state.State, state.LastRun, state.LastTerm, state.LastNode, Hide(state.LastError),
        state.Runs, state.NextRun, state.LastDurationMs, [.. state.LastRuns.Select(HideErrors)], state.IsPaused,
        state.LastSuccess);

    private static PastRun HideErrors(PastRun run) =>
        run with { Error = Hide(run.Error), FirstError = Hide(run.FirstError) };

    private static string? Hide(string? error) => error is null ? null : "not shown";
}
