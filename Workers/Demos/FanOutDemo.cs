using System.Globalization;
using AspireElection.AspNetCore.Admin;
using AspireElection.Stores.InProcess;

namespace AspireElection.Workers.Demos;

/// <summary>
/// A demo with five nodes in one process. It shows heartbeats and acknowledgements, a leader that stops, and a leader
/// that becomes unresponsive.
/// </summary>
internal static class FanOutDemo
{
    private const string Election = "fanout-demo";
    private const int Nodes = 5;

    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Scene = TimeSpan.FromSeconds(2.2);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(15);

    // This gives followers on a busy machine enough time to acknowledge a heartbeat.
    private static readonly TimeSpan Echo = TimeSpan.FromMilliseconds(50);

    public static async Task<int> RunAsync(DemoScreen screen, TimeProvider clock, CancellationToken stopping)
    {
        // All nodes share one fan-out and one store. Each listener buffers up to four announcements.
        var announcements = new Announcements(Election, capacity: 4);
        await using var store = new InProcessStore(clock);
        var nodes = Enumerable.Range(1, Nodes).Select(n => Node(n, store, announcements, screen, clock)).ToList();
        using var listener = announcements.Listen();
        using var sleeper = announcements.Listen();
        var telling = TellAsync(listener, nodes, screen, clock);
        try
        {
            screen.Say("Five nodes in one process compete for leadership. Lease duration: 2 s. Heartbeat interval: 0.5 s.");
            await Task.WhenAll(nodes.Select(n => n.Candidate.StartAsync()));
            var first = await UntilLedAsync(nodes, null, clock, stopping);
            await Task.Delay(Scene, clock, stopping);

            screen.Say($"The leader {first.Candidate.Id.NodeId} stops.");
            var began = clock.GetTimestamp();
            await first.Candidate.StopAsync(CancellationToken.None);
            var second = await UntilLedAsync(nodes, first, clock, stopping);
            screen.Say($"{second.Candidate.Id.NodeId} took over after {Milliseconds(clock.GetElapsedTime(began))}.");
            await Task.Delay(Scene, clock, stopping);

            screen.Say($"The leader {second.Candidate.Id.NodeId} becomes unresponsive: its renewals fail, and its heartbeats stop.");
            // A paused leader would release its lease when its trust window ends, before the followers had missed
            // heartbeats for long. A cut prevents the release.
            second.Drill.Cut(Lease * 3);
            began = clock.GetTimestamp();
            await UntilAsync(() => nodes.Exists(n => n != second && n.Candidate.Role == Role.Candidate), clock, stopping);
            screen.Say($"The followers notice the missing heartbeats after {Milliseconds(clock.GetElapsedTime(began))} and are ready for a new election.");
            var third = await UntilLedAsync(nodes, second, clock, stopping);
            screen.Say($"{third.Candidate.Id.NodeId} took over after {Milliseconds(clock.GetElapsedTime(began))}, when the lease expired.");
            await Task.Delay(Scene / 2, clock, stopping);
            screen.Say($"A listener that never read lost {sleeper.Lost} announcements and never blocked the leader.");
            return 0;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return 0;
        }
        catch (TimeoutException)
        {
            screen.Say($"No node took over within {Limit.TotalSeconds:0} s.");
            return OrderlyExit.NotStarted;
        }
        finally
        {
            screen.Say("Stopping all nodes.");
            // Stop the followers first, so that none is elected just before it stops.
            foreach (var node in nodes.OrderBy(n => n.Candidate.IsLeader))
            {
                await node.Candidate.StopAsync(CancellationToken.None);
                node.Drill.Dispose();
            }

            listener.Dispose();
            await telling;
        }
    }

    private static DemoNode Node(int number, InProcessStore store, Announcements announcements, DemoScreen screen, TimeProvider clock)
    {
        var options = new ElectionOptions
        {
            NodeId = $"n{number}",
            LeaseDuration = Lease,
            RenewPeriod = Lease / 4,
            Announcements = announcements,
        };
        options.Callbacks.BecameFollower = leader => screen.Line(number, $"👥 follows {leader.NodeId}");
        options.Callbacks.LostLeadership = (_, reason) => screen.Line(number, $"⚠️ lost leadership: {reason}");
        var drill = new Drill(clock);
        return new DemoNode(number, new Candidate(Election, new DrilledStore(store, drill), options), drill);
    }

    /// <summary>
    /// Prints the leaders' announcements and the number of followers that acknowledged each heartbeat.
    /// </summary>
    private static async Task TellAsync(Listener listener, List<DemoNode> nodes, DemoScreen screen, TimeProvider clock)
    {
        await foreach (var announcement in listener.ReadAsync())
        {
            var number = nodes.First(n => n.Candidate.Id.NodeId == announcement.Leader.NodeId).Number;
            switch (announcement)
            {
                case Announcement.Leads:
                    screen.Line(number, $"🎉 became leader, term={announcement.Leader.Term}");
                    break;
                case Announcement.Heartbeat heartbeat:
                    var followers = Followers(nodes).Count();
                    await Task.Delay(Echo, clock);
                    screen.Line(number, $"💓 heartbeat {heartbeat.Number}, acknowledged by {heartbeat.Acknowledged} of {followers}");
                    break;
            }
        }
    }

    private static IEnumerable<DemoNode> Followers(List<DemoNode> nodes) =>
        nodes.Where(n => n.Candidate.Role is Role.Follower or Role.Candidate);

    private static async Task<DemoNode> UntilLedAsync(List<DemoNode> nodes, DemoNode? not, TimeProvider clock, CancellationToken stopping)
    {
        DemoNode? leader = null;
        await UntilAsync(() => (leader = nodes.FirstOrDefault(n => n != not && n.Candidate.IsLeader)) is not null, clock, stopping);
        return leader!;
    }

    private static async Task UntilAsync(Func<bool> holds, TimeProvider clock, CancellationToken stopping)
    {
        for (var began = clock.GetTimestamp(); !holds(); await Task.Delay(TimeSpan.FromMilliseconds(1), clock, stopping))
        {
            if (clock.GetElapsedTime(began) > Limit)
                throw new TimeoutException();
        }
    }

    private static string Milliseconds(TimeSpan duration) => string.Create(CultureInfo.InvariantCulture, $"{duration.TotalMilliseconds:0} ms");

    private sealed record DemoNode(int Number, Candidate Candidate, Drill Drill);
}
