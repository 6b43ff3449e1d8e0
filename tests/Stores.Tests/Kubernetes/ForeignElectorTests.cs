using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Stores.Tests.Kubernetes;

/// <summary>This library and KubernetesClient's elector compete in the same election, whichever leads first.</summary>
public sealed class ForeignElectorTests(KubernetesServer server) : KubernetesFacts(server)
{
    private static readonly TimeSpan s_lease = TestLeases.Short;

    [Fact]
    public async Task A_foreign_leader_is_reported_as_leader_and_replaced_only_after_its_lease_expires()
    {
        await using var foreign = Foreign("their-node");
        await Until(() => foreign.Leads, "the foreign elector leads");
        await using var ours = Candidate("our-node", s_lease);
        await ours.StartAsync();
        await Until(() => ours.Leader is { NodeId: "their-node", Address: null }, "the foreign leader is reported");
        var seen = ours.Leader!.Term;
        // Wait longer than the lease duration, so that the foreign leader has to renew.
        await Task.Delay(s_lease * 1.1);
        Assert.False(ours.IsLeader, "There are two leaders.");
        Assert.True(foreign.Leads);

        var stopped = BootClock.Instance.GetTimestamp();
        await foreign.DisposeAsync();
        var renewed = (await LeaseAsync())!.Spec.RenewTime!.Value.ToUniversalTime();
        await ours.UntilLeadingAsync().WaitAsync(Bound);
        Assert.True(DateTime.UtcNow - renewed >= s_lease, "The lease was acquired before the foreign leader's last renewal expired.");
        if (TimingBounds.Enforced)
            Assert.InRange(BootClock.Instance.GetElapsedTime(stopped), s_lease * 0.85, s_lease + TimeSpan.FromSeconds(1));
        Assert.True(ours.Leader!.Term > seen, "The new token must exceed the one reported for the foreign leader.");
        var lease = await LeaseAsync();
        Assert.Equal(1, lease!.Spec.LeaseTransitions);
        Assert.Equal((int)s_lease.TotalSeconds, lease.Spec.LeaseDurationSeconds);
        Assert.StartsWith("our-node_", lease.Spec.HolderIdentity);
    }

    [Fact]
    public async Task A_foreign_elector_respects_our_leader_and_takes_over_after_it_releases_the_lease()
    {
        await using var ours = Candidate("our-node", s_lease);
        await ours.StartAsync();
        await ours.UntilLeadingAsync().WaitAsync(Bound);
        await using var foreign = Foreign("their-node");
        await Until(() => foreign.Leader?.StartsWith("our-node_", StringComparison.Ordinal) == true, "the foreign elector reports our leader");
        await Task.Delay(s_lease * 1.1);
        Assert.False(foreign.Leads, "There are two leaders.");
        Assert.True(ours.IsLeader);

        var released = BootClock.Instance.GetTimestamp();
        await ours.StopAsync();
        // Without the release, the lease would still name this node.
        Assert.DoesNotContain("our-node_", (await LeaseAsync())!.Spec.HolderIdentity ?? "", StringComparison.Ordinal);
        await Until(() => foreign.Leads, "the foreign elector leads");
        // The foreign elector polls five times a second, and does not wait for a released lease to expire.
        TimingBounds.AssertAtMost(TimeSpan.FromSeconds(1.5), BootClock.Instance.GetElapsedTime(released), "The handover to the foreign elector");
    }

    [Fact]
    public async Task Our_candidate_and_a_foreign_elector_never_lead_at_the_same_time()
    {
        var (leading, most, gate) = (0, 0, new Lock());
        void Changed(bool leads)
        {
            lock (gate)
            {
                leading += leads ? 1 : -1;
                most = Math.Max(most, leading);
            }
        }

        for (var round = 0; round < 3; round++)
        {
            await using var theirs = Foreign($"theirs-{round}", Changed);
            var options = new ElectionOptions { NodeId = $"ours-{round}", LeaseDuration = s_lease };
            options.WhileLeading.Add(async leadership =>
            {
                Changed(true);
                await Task.Delay(Timeout.Infinite, leadership.Resigning).ContinueWith(_ => Changed(false), TaskScheduler.Default);
            });
            await using var ours = new Candidate(Election, Store(), options);
            await ours.StartAsync();
            await Until(() => Volatile.Read(ref leading) > 0, "a leader is elected");
            await ours.StopAsync();
            await Until(() => theirs.Leads, "the foreign elector leads after ours");
        }

        Assert.Equal(1, most);
    }

    private ForeignElector Foreign(string identity, Action<bool>? changed = null) => new(Server.Client(), Space, Election, identity, s_lease, changed);
}
