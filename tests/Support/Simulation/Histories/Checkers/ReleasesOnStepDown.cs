namespace AspireElection.Tests.Histories;

/// <summary>
/// In the absence of faults, a leader that steps down voluntarily releases the lease immediately instead of letting it
/// expire.
/// </summary>
internal sealed class ReleasesOnStepDown(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(60).Ticks;

    private readonly List<(LeadershipPeriod LeadershipPeriod, long Deadline)> _due = [];
    private readonly HashSet<long> _released = [];

    public override void OnLeadershipEnded(LeadershipPeriod period)
    {
        if (!IsFaultFree() ||
            period.Leadership.EndedBecause is not (LossReason.Resigned or LossReason.Stopped or LossReason.Preempted))
            return;
        if (!_released.Contains(period.Token))
            _due.Add((period, Now + 20 * History.Plan.BaseLatency + s_slack + (History.Polling?.Write ?? 0)));
    }

    public override void OnReleased(long token)
    {
        _released.Add(token);
        _due.RemoveAll(d => d.LeadershipPeriod.Token == token);
    }

    public override void Check()
    {
        if (_due.Count == 0 || Now <= _due[0].Deadline)
            return;
        if (IsFaultFree())
            Fail(
                $"node {_due[0].LeadershipPeriod.Node.Index} ended term {_due[0].LeadershipPeriod.Token} as " +
                $"{_due[0].LeadershipPeriod.Leadership.EndedBecause} but did not release the lease");
        _due.RemoveAt(0);
    }

    private bool IsFaultFree() =>
        History.FaultFreeSince is { } faultFreeSince && faultFreeSince <= Now - 4 * History.Plan.LeaseDuration.Ticks;
}
