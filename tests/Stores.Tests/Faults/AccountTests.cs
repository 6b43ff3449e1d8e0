using System.Globalization;
using AspireElection.FaultNodes;
using AspireElection.History;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Workers;
using static AspireElection.Tests.Busy.BusyWorker;

namespace AspireElection.Tests.Faults;

/// <summary>
/// The history that the page shows, the log, the trace and the metrics give one account of a change of leader, and an
/// outage has one start and one end. The nodes are processes with default timing.
/// </summary>
[Suite(TestSuite.Faults)]
public sealed class AccountTests
{
    private const string OutageStart = "event 6 ";
    private const string OutageEnd = "event 8 ";
    private const string Failover = "event 28 ";
    private const string OutageGauge = "election.store.outage ";

    /// <summary>The seconds by which a notification, or the start of a term, may be late on saturated cores.</summary>
    private const double Latency = 0.5;

    [Theory]
    [InlineData("redis", "stop", null)]
    [InlineData("redis", "kill", "expired")]
    [InlineData("redis", "freeze", "expired")]
    [InlineData("redis", "disconnect", "expired")]
    [InlineData("postgres", "stop", null)]
    [InlineData("postgres", "kill", "disconnected")]
    [InlineData("postgres", "freeze", "expired")]
    [InlineData("postgres", "disconnect", "expired")]
    public async Task All_accounts_of_a_fault_agree_with_what_happened(string store, string fault, string? reason)
    {
        await using var testbed = Testbed.Create(store);
        await testbed.StartAsync();
        await using var proxy = new TcpProxy(testbed.Port!.Value);
        await using var leader = Start(testbed, "one", proxy.Port);
        await UntilPrintedAsync(leader, "leads ");
        await using var successor = Start(testbed, "two", testbed.Port.Value);
        await UntilPrintedAsync(successor, "event 3 ");
        await ObserveAsync(successor, seconds: 4);
        using var logs = new Undo(() => WriteLogs(leader, successor));

        Inject(fault, leader, proxy);
        await UntilPrintedAsync(successor, "leads ");
        if (fault == "disconnect")
            await AssertOneOutageAsync(leader, proxy);
        if (fault == "freeze")
            await AssertResumesAsync(leader);

        var transition = await ReadTransitionAsync(testbed);
        await UntilPrintedAsync(successor, "leads ", Lines(successor, "leads ").Count + 20);
        AssertGap(transition, leader, successor);
        if (reason is null)
            AssertHandover(transition, leader, successor);
        else
            AssertFailover(transition, reason, successor);

        Assert.False(transition.FollowsOutage);
        Assert.Empty(Lines(successor, OutageStart));
    }

    private static WorkerProcess Start(Testbed testbed, string node, int port) => new(
        WorkerProcess.StartInfo("FaultNode", $"{AccountCommand.CommandName} {testbed.Store}"),
        [
            .. testbed.Variables(port),
            $"Election={Testbed.Election}",
            $"AspireElection__NodeId={node}",
            // Replicas on separate machines cannot see each other's processes.
            "AspireElection__FailoverOnProcessExit=false",
            $"{Variables.Owner}={Environment.ProcessId}",
        ]);

    private static void Inject(string fault, WorkerProcess leader, TcpProxy proxy)
    {
        if (fault == "disconnect")
            proxy.BlackHole();
        else if (fault == "stop")
            leader.Stop();
        else
            Signal.Send(leader.Id, fault == "kill" ? Signal.Kill : Signal.Stop);
    }

    private static async Task AssertOneOutageAsync(WorkerProcess node, TcpProxy proxy)
    {
        await ObserveAsync(node, seconds: 8);
        Assert.Empty(Lines(node, OutageEnd));
        var outage = Values(node, OutageGauge);
        Assert.True(outage[^1] > 0, "The gauge shows no outage.");
        Assert.Equal(outage.Order(), outage);

        proxy.Heal();
        await UntilPrintedAsync(node, OutageEnd);
        await ObserveAsync(node, seconds: 6);
        Assert.Single(Lines(node, OutageStart));
        Assert.Single(Lines(node, OutageEnd));
        Assert.Equal(0, Values(node, OutageGauge)[^1]);
    }

    /// <summary>A request that was in flight during the freeze may fail, which is at most one outage.</summary>
    private static async Task AssertResumesAsync(WorkerProcess node)
    {
        Signal.Send(node.Id, Signal.Continue);
        await UntilPrintedAsync(node, "event 3 ");
        await ObserveAsync(node, seconds: 4);
        await UntilPrintedAsync(node, OutageEnd, Lines(node, OutageStart).Count);
        Assert.InRange(Lines(node, OutageStart).Count, 0, 1);
    }

    private static void AssertGap(Transition transition, WorkerProcess leader, WorkerProcess successor)
    {
        var measured = Values(successor, "leads ")[0] - Values(leader, "leads ")[^1];
        var least = transition.LeaderlessMs!.Value / 1000;
        var most = least + (transition.SilenceMs / 1000);
        TestContext.Current.TestOutputHelper!.WriteLine($"measured {measured:F2} s, reported {least:F2} to {most:F2}");
        Assert.InRange(measured, least - Latency, most + Latency);
    }

    private static void AssertHandover(Transition transition, WorkerProcess leader, WorkerProcess successor)
    {
        Assert.True(transition.IsHandover, transition.Reason);
        Assert.Single(Lines(leader, "span hand-over stopped "));
        Assert.Empty(Lines(leader, OutageStart));
        Assert.Empty(Lines(successor, Failover));
        Assert.Empty(Lines(successor, "span failover "));
        Assert.Equal(0, Values(successor, "election.failovers ")[^1]);
    }

    private static void AssertFailover(Transition transition, string reason, WorkerProcess successor)
    {
        Assert.Equal(reason, transition.Reason);
        var logged = Assert.Single(Lines(successor, Failover));
        Assert.Contains(TermEndText.ForLog(transition), logged, StringComparison.Ordinal);
        Assert.EndsWith(GapText.ForLog(transition), logged, StringComparison.Ordinal);

        var gap = transition.LeaderlessMs!.Value / 1000;
        Assert.Equal(gap, Assert.Single(Values(successor, $"span failover {reason} ")), tolerance: 0.001);
        Assert.Equal(gap, Assert.Single(Values(successor, "election.leaderless.duration ")), tolerance: 0.001);
        Assert.Equal(1, Values(successor, "election.failovers ")[^1]);
    }

    private static async Task<Transition> ReadTransitionAsync(Testbed testbed)
    {
        await using var store = await testbed.OpenStoreAsync();
        Transition? found = null;
        await Wait.UntilAsync(
            async () =>
            {
                var history = await Transition.ReadAllAsync(store, Testbed.Election, CancellationToken.None);
                found = history.SingleOrDefault(transition => transition.Node == "two");
                return found is not null;
            },
            "the successor records the transition");
        return found!;
    }

    /// <summary>Waits for a follower's samples of that many seconds.</summary>
    private static Task ObserveAsync(WorkerProcess node, int seconds) =>
        UntilPrintedAsync(node, "follows ", Lines(node, "follows ").Count + (seconds * 20));

    private static List<double> Values(WorkerProcess node, string prefix) =>
        Lines(node, prefix).ConvertAll(line => double.Parse(line[prefix.Length..], CultureInfo.InvariantCulture));

    private static void WriteLogs(params WorkerProcess[] nodes)
    {
        foreach (var line in nodes.SelectMany(node => Lines(node, "event ")))
            TestContext.Current.TestOutputHelper!.WriteLine(line);
    }
}
