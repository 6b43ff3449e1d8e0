namespace AspireElection.Tests.Histories;

/// <summary>
/// When a leadership ends, its <c>Lost</c> token is canceled immediately. After a machine suspend, during which timers
/// stop, the token is canceled within one sleep interval of the deadline watcher.
/// </summary>
internal sealed class LossIsSignaled(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(5).Ticks;

    private readonly List<LeadershipPeriod> _ended = [];

    public override void OnLeadershipEnded(LeadershipPeriod period)
    {
        if (period.Host.IsAlive)
            _ended.Add(period);
    }

    public override void Check()
    {
        for (var i = _ended.Count - 1; i >= 0; i--)
        {
            var period = _ended[i];
            if (!period.Host.IsAlive || period.Leadership.Lost.IsCancellationRequested)
                _ended.RemoveAt(i);
            else if (period.Host.IsRunning &&
                Now > Math.Max(period.EndedAt!.Value, period.Host.RunningSince) + MaxSignalDelay(period))
                Fail($"node {period.Node.Index} did not signal the end of term {period.Token} to its work");
        }
    }

    private long MaxSignalDelay(LeadershipPeriod period) =>
        period.Host.Clock.InTrueTime(History.Plan.LeaseDuration.Ticks / 10) + s_slack;
}
