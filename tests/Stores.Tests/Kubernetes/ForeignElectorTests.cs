using AspireElection.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Tests.Kubernetes;

/// <summary>
/// This library and KubernetesClient's leader elector compete in the same election, whichever leads first.
/// </summary>
public sealed class ForeignElectorTests(KubernetesServer server) : KubernetesFacts(server)
{
    private static readonly TimeSpan s_leaseDuration = TestLeases.Short;

    [Fact, AlsoTimed]
    public async Task A_leader_from_another_library_is_reported_and_replaced_only_after_its_lease_expires()
    {
        await using var foreign = StartForeignElector("their-node");
        await Until(() => foreign.IsLeader, "the foreign elector leads");
        await using var ours = Candidate("our-node", s_leaseDuration);
        await ours.StartAsync();
        await Until(() => ours.Leader is { NodeId: "their-node", Address: null }, "the foreign leader is reported");
        var seen = ours.Leader!.Term;
        // Wait longer than the lease duration, so that the foreign leader has to renew.
        await Task.Delay(s_leaseDuration * 1.1);
        Assert.False(ours.IsLeader, "There are two leaders.");
        Assert.True(foreign.IsLeader);

        var stopped = BootClock.Instance.GetTimestamp();
        await foreign.DisposeAsync();
        var renewed = (await LeaseAsync())!.Spec.RenewTime!.Value.ToUniversalTime();
        await ours.UntilLeadingAsync().WaitAsync(WaitTimeout);
        Assert.True(
            DateTime.UtcNow - renewed >= s_leaseDuration,
            "The lease was acquired before the foreign leader's last renewal expired.");
        if (TimingBounds.Enforced)
            Assert.InRange(
                BootClock.Instance.GetElapsedTime(stopped),
                s_leaseDuration * 0.85,
                s_leaseDuration + TimeSpan.FromSeconds(1));
        Assert.True(ours.Leader!.Term > seen, "The new token must exceed the one reported for the foreign leader.");
        var lease = await LeaseAsync();
        Assert.Equal(1, lease!.Spec.LeaseTransitions);
        Assert.Equal((int)s_leaseDuration.TotalSeconds, lease.Spec.LeaseDurationSeconds);
        Assert.StartsWith("our-node_", lease.Spec.HolderIdentity);
    }

    [Fact, AlsoTimed]
    public async Task Another_librarys_elector_respects_our_leader_and_takes_over_after_the_lease_is_released()
    {
        await using var ours = Candidate("our-node", s_leaseDuration);
        await ours.StartAsync();
        await ours.UntilLeadingAsync().WaitAsync(WaitTimeout);
        await using var foreign = StartForeignElector("their-node");
        await Until(
            () => foreign.Leader?.StartsWith("our-node_", StringComparison.Ordinal) == true,
            "the foreign elector reports our leader");
        await Task.Delay(s_leaseDuration * 1.1);
        Assert.False(foreign.IsLeader, "There are two leaders.");
        Assert.True(ours.IsLeader);

        var released = BootClock.Instance.GetTimestamp();
        await ours.StopAsync();
        // Without the release, the lease would still name this node.
        Assert.DoesNotContain("our-node_", (await LeaseAsync())!.Spec.HolderIdentity ?? "", StringComparison.Ordinal);
        await Until(() => foreign.IsLeader, "the foreign elector leads");
        // The foreign elector polls five times a second, and does not wait for a released lease to expire.
        TimingBounds.AssertAtMost(
            TimeSpan.FromSeconds(1.5),
            BootClock.Instance.GetElapsedTime(released),
            "The handover to the foreign elector");
    }

    [Fact]
    public async Task Our_candidate_and_another_librarys_elector_never_lead_at_the_same_time()
    {
        var (leading, maxLeading, gate) = (0, 0, new Lock());
        void Changed(bool isLeader)
        {
            lock (gate)
            {
                leading += isLeader ? 1 : -1;
                maxLeading = Math.Max(maxLeading, leading);
            }
        }

        for (var attempt = 0; attempt < 3; attempt++)
        {
            await using var theirs = StartForeignElector($"theirs-{attempt}", Changed);
            var options = new ElectionOptions { NodeId = $"ours-{attempt}", LeaseDuration = s_leaseDuration };
            options.WhileLeading.Add(async leadership =>
            {
                Changed(true);
                await Task.Delay(Timeout.Infinite, leadership.Resigning)
                    .ContinueWith(_ => Changed(false), TaskScheduler.Default);
            });
            await using var ours = new Candidate(Election, Store(), options);
            await ours.StartAsync();
            await Until(() => Volatile.Read(ref leading) > 0, "a leader is elected");
            await ours.StopAsync();
            await Until(() => theirs.IsLeader, "the foreign elector leads after ours");
        }

        Assert.Equal(1, maxLeading);
    }

    private ForeignElector StartForeignElector(string identity, Action<bool>? changed = null) =>
        new(Server.Client(), Namespace, Election, identity, s_leaseDuration, changed);
}
