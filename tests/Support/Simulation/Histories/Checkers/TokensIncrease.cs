namespace AspireElection.Tests.Histories;

/// <summary>
/// Fencing tokens increase, each token belongs to only one leadership, and a node that has stepped down never resumes
/// the same leadership.
/// </summary>
internal sealed class TokensIncrease(History history) : Checker(history)
{
    /// <summary>A lower bound for every server timestamp, in microseconds.</summary>
    private static readonly long s_minClockToken =
        (new DateTimeOffset(2025, 1, 1, 0, 0, 0, TimeSpan.Zero) - DateTimeOffset.UnixEpoch).Ticks / 10;

    private readonly Dictionary<long, LeadershipPeriod> _seen = [];
    private long _highest;

    public override void OnLeadershipStarted(LeadershipPeriod period)
    {
        if (_seen.TryGetValue(period.Token, out var before) &&
            (before.Leadership == period.Leadership || !LacksReliableClock(period.Token)))
        {
            Fail(before.Leadership == period.Leadership
                ? $"node {period.Node.Index} resumed term {period.Token} after stepping down"
                : $"token {period.Token} of node {before.Node.Index} was also granted to node {period.Node.Index}");
            return;
        }

        _seen[period.Token] = period;
        if (period.Token < _highest && !IsExempt(period))
            Fail($"node {period.Node.Index} leads with token {period.Token} after a leader with token {_highest}");
        _highest = Math.Max(_highest, period.Token);
    }

    /// <summary>
    /// Whether the fencing token may be too low because the store lost state and has no reliable clock to derive a new
    /// one from. The file store has no clock. etcd reports its time in whole seconds and the result is used for ten
    /// minutes, so a token can be too low by up to two seconds plus the clock drift. A node whose time request failed
    /// has only its own clock.
    /// </summary>
    private bool LacksReliableClock(long token) => History.StateLosses.Count > 0 && History.Plan switch
    {
        { Kind: StoreKind.Folder, WallClocksAgree: false } => true,
        { Kind: StoreKind.Queue } =>
            token > s_minClockToken && (History.TimeRequestFailed || token > _highest - 2_000_000 - Drift),
        _ => History.Server is RecordServer records && records.MayCauseLowToken(token, _highest),
    };

    /// <summary>How far the fastest clock drifts from the slowest in ten minutes, in microseconds.</summary>
    private long Drift { get; } =
        (long)((history.Plan.Nodes.Max(n => n.Rate) - history.Plan.Nodes.Min(n => n.Rate)) * 600_000_000);

    /// <summary>
    /// Whether a fencing token below the highest one so far is acceptable: either it was granted before the store lost
    /// state and the grant arrived late, or a store without a clock lost its data and a node that had seen no earlier
    /// token has a slow wall clock.
    /// </summary>
    private bool IsExempt(LeadershipPeriod period) =>
        LacksReliableClock(period.Token) ||
        History.GrantedAt.TryGetValue(period.Token, out var at) && History.StateLosses.Any(b => b.At >= at);
}
