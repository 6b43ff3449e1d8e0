namespace AspireElection.Tests.Histories;

/// <summary>
/// A node releases a lease only after all of its work has ended, also that of earlier terms. A candidate without a host
/// cannot end its process, so it gives up on work that is still running after 30 s.
/// </summary>
internal sealed class ReleaseWaitsForDrain(History history) : Checker(history)
{
    private static readonly TimeSpan s_hangLimit = TimeSpan.FromSeconds(30);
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
        // A release that was delayed can arrive during a later term, which it does not end.
        var running = period.Node.Work!.Running.Find(run => run.Leadership.StartedAt <= period.Leadership.StartedAt);
        if (running is null)
            return;
        var limit = period.Host.Clock.InTrueTime(s_hangLimit.Ticks) - s_slack;
        if (!_signaledAt.TryGetValue(period.Leadership, out var signaledAt) || Now - signaledAt < limit)
            Fail($"node {period.Node.Index} released term {token} while {running.Name} was still running");
    }
}
