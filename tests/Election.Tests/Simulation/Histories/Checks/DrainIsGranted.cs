namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// A leader that resigns gracefully releases the lease only after its work has finished or the drain limit has elapsed.
/// </summary>
internal sealed class DrainIsGranted(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(20).Ticks;

    private readonly Dictionary<Leadership, long> _toldAt = [];

    public override void Look()
    {
        foreach (var node in History.Nodes)
        {
            if (node.Reign is { } reign && reign.Leadership.Resigning.IsCancellationRequested)
                _toldAt.TryAdd(reign.Leadership, Now);
        }
    }

    public override void Released(long token)
    {
        if (History.Reigns.FindLast(r => r.Token == token) is not { } reign || reign.Node.Host != reign.Host)
            return;
        var running = reign.Node.Work!.Running.Find(r => r.Leadership == reign.Leadership);
        if (running is null)
            return;
        var limit = reign.Host.Clock.InTrueTime(History.Plan.DrainLimit.Ticks) - s_slack;
        if (!_toldAt.TryGetValue(reign.Leadership, out var told) || Now - told < limit)
            Fail($"node {reign.Node.Index} released term {token} while {running.What} still had time to drain");
    }
}
