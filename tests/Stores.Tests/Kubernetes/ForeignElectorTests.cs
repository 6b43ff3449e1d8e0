using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Stores.Tests.Kubernetes;

/// <summary>An election is the same one for the elector of KubernetesClient, whichever leads first.</summary>
public sealed class ForeignElectorTests(KubernetesServer server) : KubernetesFacts(server)
{
    private static readonly TimeSpan s_lease = TestLeases.Short;

    [Fact]
    public async Task A_foreign_leader_is_respected_and_shown_and_followed_after_its_lease()
    {
        await using var foreign = Foreign("their-node");
        await Until(() => foreign.Leads, "the foreign elector leads");
        await using var ours = Candidate("our-node", s_lease);
        await ours.StartAsync();
        await Until(() => ours.Leader is { NodeId: "their-node", Address: null }, "it is shown");
        var seen = ours.Leader!.Term;
        // For more than its lease: it renews.
        await Task.Delay(s_lease * 1.1);
        Assert.False(ours.IsLeader, "two lead");
        Assert.True(foreign.Leads);

        var stopped = BootClock.Instance.GetTimestamp();
        await foreign.DisposeAsync();
        var renewed = (await LeaseAsync())!.Spec.RenewTime!.Value.ToUniversalTime();
        await ours.UntilLeadingAsync().WaitAsync(Bound);
        Assert.True(DateTime.UtcNow - renewed >= s_lease, "The lease was acquired before the foreign leader's last renewal expired.");
        if (TimingBounds.Enforced)
            Assert.InRange(BootClock.Instance.GetElapsedTime(stopped), s_lease * 0.85, s_lease + TimeSpan.FromSeconds(1));
        Assert.True(ours.Leader!.Term > seen, "the token is above what the foreign leader was shown with");
        var lease = await LeaseAsync();
        Assert.Equal(1, lease!.Spec.LeaseTransitions);
        Assert.Equal((int)s_lease.TotalSeconds, lease.Spec.LeaseDurationSeconds);
        Assert.StartsWith("our-node_", lease.Spec.HolderIdentity);
    }

    [Fact]
    public async Task A_leader_of_ours_is_respected_and_shown_and_gives_the_lease_back()
    {
        await using var ours = Candidate("our-node", s_lease);
        await ours.StartAsync();
        await ours.UntilLeadingAsync().WaitAsync(Bound);
        await using var foreign = Foreign("their-node");
        await Until(() => foreign.Leader?.StartsWith("our-node_", StringComparison.Ordinal) == true, "the foreign elector shows who leads");
        await Task.Delay(s_lease * 1.1);
        Assert.False(foreign.Leads, "two lead");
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
    public async Task Electors_of_both_makes_never_lead_side_by_side()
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
            await Until(() => Volatile.Read(ref leading) > 0, "somebody leads");
            await ours.StopAsync();
            await Until(() => theirs.Leads, "the foreign elector leads after ours");
        }

        Assert.Equal(1, most);
    }

    private ForeignElector Foreign(string identity, Action<bool>? changed = null) => new(Server.Client(), Space, Election, identity, s_lease, changed);
}
