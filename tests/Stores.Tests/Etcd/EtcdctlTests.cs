using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;
using AspireElection.Timing;

namespace AspireElection.Tests.Etcd;

/// <summary>Checks that <c>etcdctl elect</c> and the etcd store take part in the same election.</summary>
public sealed class EtcdctlTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task A_candidate_waits_behind_an_etcdctl_leader_and_reports_it_as_the_leader()
    {
        await using var etcdctl = StartEtcdctl("their-node");
        await Until(() => etcdctl.Output.Count == 2, "etcdctl leads");
        var store = Store();
        var waiting = Campaign(store, CreateCandidacy("node-1", TestLeases.ForDirectCalls));
        await UntilQueueLength(2);
        var seen = await ObserveUntilAsync(store, s => s.Leader is not null);
        Assert.Equal("their-node", seen.Leader!.NodeId);
        Assert.Null(seen.Leader.Address);
        Assert.Empty(seen.Leader.Incarnation);
        await Task.Delay(TestLeases.ForDirectCalls * 1.1);
        Assert.False(waiting.IsCompleted, "the candidate acquired the lease while etcdctl held it");

        var resigned = BootClock.Instance.GetTimestamp();
        etcdctl.Stop();
        await etcdctl.WaitForExitAsync();
        var grant = await waiting.WaitAsync(WaitTimeout);
        Assert.True(grant.AnchoredAt >= resigned);
        Assert.True(
            grant.Term.Token > seen.Leader.Term, "the token must exceed the one reported for the external leader");
        await ObserveUntilAsync(store, s => s.Leader?.Term == grant.Term.Token);
    }

    [Fact]
    public async Task Etcdctl_waits_behind_the_leader_and_takes_over_after_the_release()
    {
        var store = Store();
        var held = await Acquire(store, CreateCandidacy("node-1"));
        await using var listening = StartEtcdctl(value: null);
        await using var etcdctl = StartEtcdctl("their-node");
        await UntilQueueLength(2);
        var behind = Campaign(store, CreateCandidacy("node-2", priority: 9));
        await UntilQueueLength(3);
        await Until(
            () => listening.Output.Any(l => l.Contains("\"node-1\"", StringComparison.Ordinal)),
            "etcdctl shows the leader");
        Assert.Empty(etcdctl.Output);

        await store.ReleaseAsync(held.Term, TestCancellation);
        await Until(() => etcdctl.Output.Contains("their-node"), "etcdctl leads");
        Assert.False(behind.IsCompleted, "a candidate overtook the external one");
        etcdctl.Stop();
        await etcdctl.WaitForExitAsync();
        await behind.WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task A_worker_reports_an_etcdctl_leader_on_its_endpoints()
    {
        await using var etcdctl = StartEtcdctl("host-7:foreign");
        await Until(() => etcdctl.Output.Count == 2, "etcdctl leads");
        await using var worker = await WorkerInProcess.StartAsync(
            $"--store etcd --node-id n1 --lease-duration {TestLeases.Short.TotalSeconds}s --lock-name {Election}",
            $"ConnectionStrings__etcd={Server.ConnectionString}");
        await Wait.UntilAsync(
            async () => (await worker.GetAsync("/")).Text == "I am a follower and the leader is host-7:foreign",
            "the worker reports the external leader");
        var leader = (await worker.JsonAsync("/election"))[0].GetProperty("leader");
        Assert.Equal(System.Text.Json.JsonValueKind.Null, leader.GetProperty("address").ValueKind);
        etcdctl.Stop();
        await etcdctl.WaitForExitAsync();
        await worker.WaitUntilLeaderAsync();
    }
}
