namespace AspireElection.Tests.Histories;

/// <summary>
/// A leader that an operator forced to resign does not campaign for one lease duration, provided that another node
/// acquired the lease before the election could be considered vacant.
/// </summary>
internal sealed class ResignedLeaderHoldsOff(History history) : Checker(history)
{
    private LeadershipPeriod? _resigned;
    private LeadershipPeriod? _next;

    /// <summary>
    /// The time since which no fault may have occurred for the hold-off check to apply. It includes a request timeout,
    /// because a node does not see the leader until a read with a lost response has timed out.
    /// </summary>
    private long StableCutoff => Now - 4 * History.Plan.LeaseDuration.Ticks - TimeSpan.FromSeconds(6).Ticks;

    public override void OnLeadershipEnded(LeadershipPeriod period)
    {
        if (period == _next)
            _resigned = null;
        if (period.Leadership.EndedBecause is not LossReason.Resigned || !period.Host.IsAlive)
            return;
        _next = null;
        _resigned = IsFaultFree() && period.Node.StartedAt <= StableCutoff ? period : null;
    }

    public override void OnLeadershipStarted(LeadershipPeriod period)
    {
        if (_resigned is not { EndedAt: { } ended } resigned || _next is not null)
            return;
        // Nodes that are notified late of the new leader see the lease as free for longer.
        var maxVacancy =
            resigned.Host.Clock.InTrueTime(History.Plan.LeaseDuration.Ticks / 10) - 4 * History.Plan.BaseLatency;
        // On a record store, the former leader must see its successor at a poll within the retry period.
        if (History.Polling is { } polling)
            maxVacancy = Math.Min(maxVacancy, (2 * maxVacancy) - polling.FirstPoll);
        if (period.Node != resigned.Node && Now - ended < maxVacancy && period.Node.StartedAt <= StableCutoff)
            _next = period;
        else
            _resigned = null;
    }

    public override void OnRequestSent(int node, string operation)
    {
        if (operation is not ("acquire" or "acquire the lease" or "enter the queue" or "grant a lease") ||
            _resigned is not { EndedAt: { } ended } resigned ||
            resigned.Node.Index != node || _next is null || resigned.Node.Host != resigned.Host || !IsFaultFree())
        {
            return;
        }

        if (Now - ended < resigned.Host.Clock.InTrueTime(History.Plan.LeaseDuration.Ticks) * 9 / 10)
            Fail($"node {node} campaigned again {(Now - ended) / 1e4:0} ms after an operator forced it to resign");
        _resigned = null;
    }

    private bool IsFaultFree() => History.FaultFreeSince is { } faultFreeSince && faultFreeSince <= StableCutoff;
}
