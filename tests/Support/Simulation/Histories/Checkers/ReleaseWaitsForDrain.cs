namespace AspireElection.Tests.Histories;

/// <summary>
/// A leader that resigns gracefully releases the lease only after its work has finished or the drain limit has elapsed.
/// </summary>
internal sealed class ReleaseWaitsForDrain(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(20).Ticks;

    private readonly Dictionary<Leadership, long> _signaledAt = [];

    public override void Check()
    {
        foreach (var node in History.Nodes)
        {
            if (node.CurrentPeriod is { } period && period.Leadership.Resigning.IsCancellationRequested)
                _signaledAt.TryAdd(period.Leadership, Now);
        }
    }

    public override void OnReleased(long token)
    {
        if (History.Periods.FindLast(r => r.Token == token) is not { } period || period.Node.Host != period.Host)
            return;
        var running = period.Node.Work!.Running.Find(r => r.Leadership == period.Leadership);
        if (running is null)
            return;
        var limit = period.Host.Clock.InTrueTime(History.Plan.DrainLimit.Ticks) - s_slack;
        if (!_signaledAt.TryGetValue(period.Leadership, out var signaledAt) || Now - signaledAt < limit)
            Fail($"node {period.Node.Index} released term {token} while {running.Name} still had time to drain");
    }
}
