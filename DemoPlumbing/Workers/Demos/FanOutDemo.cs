using System.Globalization;
using AspireElection.Stores;
using AspireElection.Stores.InProcess;

namespace AspireElection.DemoPlumbing;

/// <summary>
/// A demo with five nodes in one process. It shows heartbeats and acknowledgements, a leader that stops, and a leader
/// that becomes unresponsive.
/// </summary>
internal static class FanOutDemo
{
    private const string Election = "fanout-demo";
    private const int NodeCount = 5;

    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StepDelay = TimeSpan.FromSeconds(2.2);
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(15);

    // This delay gives followers on a busy machine enough time to acknowledge a heartbeat.
    private static readonly TimeSpan AcknowledgementDelay = TimeSpan.FromMilliseconds(50);

    public static async Task<int> RunAsync(DemoScreen screen, TimeProvider clock, CancellationToken stopping)
    {
        // All nodes share one store and one channel for leader announcements. Each listener buffers up to four
        // announcements.
        var announcements = new Announcements(Election, capacity: 4);
        await using var store = new InProcessStore(clock);
        var nodes =
            Enumerable.Range(1, NodeCount).Select(n => CreateNode(n, store, announcements, screen, clock)).ToList();
        using var listener = announcements.Listen();
        using var idleListener = announcements.Listen();
        var printing = PrintAnnouncementsAsync(listener, nodes, screen, clock);
        try
        {
            screen.Narrate(
                "Five nodes in one process compete for leadership. Lease duration: 2 s. Heartbeat interval: 0.5 s.");
            await Task.WhenAll(nodes.Select(n => n.Candidate.StartAsync()));
            var first = await WaitForLeaderAsync(nodes, null, clock, stopping);
            await Task.Delay(StepDelay, clock, stopping);

            screen.Narrate($"The leader {first.Candidate.Id.NodeId} stops.");
            var start = clock.GetTimestamp();
            await first.Candidate.StopAsync(CancellationToken.None);
            var second = await WaitForLeaderAsync(nodes, first, clock, stopping);
            screen.Narrate(
                $"{second.Candidate.Id.NodeId} took over after {Milliseconds(clock.GetElapsedTime(start))}.");
            await Task.Delay(StepDelay, clock, stopping);

            screen.Narrate(
                $"The leader {second.Candidate.Id.NodeId} becomes unresponsive: its renewals fail, " +
                "and its heartbeats stop.");
            second.Store.Disconnect();
            start = clock.GetTimestamp();
            await WaitUntilAsync(
                () => nodes.Exists(n => n != second && n.Candidate.Role == Role.Candidate), clock, stopping);
            screen.Narrate(
                $"The followers notice the missing heartbeats after {Milliseconds(clock.GetElapsedTime(start))} and " +
                "are ready for a new election.");
            var third = await WaitForLeaderAsync(nodes, second, clock, stopping);
            screen.Narrate(
                $"{third.Candidate.Id.NodeId} took over after {Milliseconds(clock.GetElapsedTime(start))}, " +
                "when the lease expired.");
            await Task.Delay(StepDelay / 2, clock, stopping);
            screen.Narrate(
                $"A listener that never read lost {idleListener.Lost} announcements and never blocked the leader.");
            return 0;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return 0;
        }
        catch (TimeoutException)
        {
            screen.Narrate($"No node took over within {WaitTimeout.TotalSeconds:0} s.");
            return ExitCodes.Failed;
        }
        finally
        {
            screen.Narrate("Stopping all nodes.");
            // Stop the followers first, so that none is elected just before it stops.
            foreach (var node in nodes.OrderBy(n => n.Candidate.IsLeader))
                await node.Candidate.StopAsync(CancellationToken.None);

            listener.Dispose();
            await printing;
        }
    }

    private static DemoNode CreateNode(
        int number, InProcessStore store, Announcements announcements, DemoScreen screen, TimeProvider clock)
    {
        var options = new ElectionOptions
        {
            NodeId = $"n{number}",
            LeaseDuration = LeaseDuration,
            RenewPeriod = LeaseDuration / 4,
            Announcements = announcements,
        };
        options.Callbacks.BecameFollower = leader => screen.WriteNodeLine(number, $"👥 follows {leader.NodeId}");
        options.Callbacks.LostLeadership = (_, reason) => screen.WriteNodeLine(number, $"⚠️ lost leadership: {reason}");
        var connection = new StoreConnection(store);
        return new DemoNode(number, new Candidate(Election, connection, options), connection);
    }

    /// <summary>
    /// Prints the leaders' announcements and the number of followers that acknowledged each heartbeat.
    /// </summary>
    private static async Task PrintAnnouncementsAsync(
        Listener listener, List<DemoNode> nodes, DemoScreen screen, TimeProvider clock)
    {
        await foreach (var announcement in listener.ReadAsync())
        {
            var number = nodes.First(n => n.Candidate.Id.NodeId == announcement.Leader.NodeId).Number;
            switch (announcement)
            {
                case Announcement.Leads:
                    screen.WriteNodeLine(number, $"🎉 became leader, term={announcement.Leader.Term}");
                    break;
                case Announcement.Heartbeat heartbeat:
                    var followers = Followers(nodes).Count();
                    await Task.Delay(AcknowledgementDelay, clock);
                    screen.WriteNodeLine(
                        number,
                        $"💓 heartbeat {heartbeat.Number}, acknowledged by {heartbeat.Acknowledged} of {followers}");
                    break;
            }
        }
    }

    private static IEnumerable<DemoNode> Followers(List<DemoNode> nodes) =>
        nodes.Where(n => n.Candidate.Role is Role.Follower or Role.Candidate);

    private static async Task<DemoNode> WaitForLeaderAsync(
        List<DemoNode> nodes, DemoNode? except, TimeProvider clock, CancellationToken stopping)
    {
        DemoNode? leader = null;
        await WaitUntilAsync(
            () => (leader = nodes.FirstOrDefault(n => n != except && n.Candidate.IsLeader)) is not null,
            clock,
            stopping);
        return leader!;
    }

    private static async Task WaitUntilAsync(Func<bool> condition, TimeProvider clock, CancellationToken stopping)
    {
        for (var start = clock.GetTimestamp();
            !condition();
            await Task.Delay(TimeSpan.FromMilliseconds(1), clock, stopping))
        {
            if (clock.GetElapsedTime(start) > WaitTimeout)
                throw new TimeoutException();
        }
    }

    private static string Milliseconds(TimeSpan duration) =>
        string.Create(CultureInfo.InvariantCulture, $"{duration.TotalMilliseconds:0} ms");

    private sealed record DemoNode(int Number, Candidate Candidate, StoreConnection Store);

    /// <summary>One node's access to the shared store.</summary>
    private sealed class StoreConnection(IElectionStore store) : DelegatingStore(store.Kind)
    {
        private volatile bool _isDisconnected;

        public override string Promise => store.Promise;

        public void Disconnect() => _isDisconnected = true;

        public override ValueTask DisposeAsync() => ValueTask.CompletedTask;

        protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken) => _isDisconnected
            ? throw new StoreUnavailableException("the demo has disconnected this node")
            : Task.FromResult(store);
    }
}
