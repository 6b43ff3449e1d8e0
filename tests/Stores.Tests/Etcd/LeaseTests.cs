using AspireElection.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Tests.Etcd;

/// <summary>Tests the duration of etcd leases, and the ways in which a leader can lose one.</summary>
public sealed class LeaseTests(EtcdServer server) : EtcdTests(server)
{
    [Fact, AlsoTimed]
    public async Task The_etcd_lease_duration_is_rounded_up_to_whole_seconds()
    {
        var rounded = TestLeases.ForDirectCalls;
        var leaseDuration = rounded - TimeSpan.FromMilliseconds(800);
        var unrenewed = await Acquire(Store(), CreateCandidacy("node-1", leaseDuration));
        Assert.Equal(rounded.TotalSeconds, (await ReadSnapshotAsync()).Term!.Seconds);
        var next = await Acquire(Store(), CreateCandidacy("node-2", leaseDuration));
        var lasted = Between(unrenewed.AnchoredAt, next.AnchoredAt);
        Assert.True(lasted >= rounded, $"The lease expired after {lasted}.");
        TimingBounds.AssertAtMost(rounded + MaxExpiryDelay * 1.5, lasted, "The expiry of the lease");
    }

    [Fact]
    public async Task A_lease_duration_below_the_server_minimum_fails_with_an_error_that_names_the_minimum()
    {
        await using var defaultServer = EtcdServer.WithDefaultTiming();
        await defaultServer.StartAsync();
        var store = Store(defaultServer.ConnectionString);
        StoreUnavailableException refused = null!;
        // With this lease duration a request may time out after 333 ms, so retry until the server's refusal arrives.
        await Until(
            async () =>
            {
                refused = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                    Acquire(store, CreateCandidacy("node-1", TimeSpan.FromSeconds(1))));
                return refused.LeaseIsTooShort;
            },
            "the server refuses the lease duration");
        Assert.Equal(
            $"etcd 127.0.0.1:{defaultServer.Port} grants no lease below 2 s, and the lease duration is 1 s; " +
            "increase the lease duration to at least 2 s, or lower etcd's --election-timeout",
            refused.Message);
        await AcquireWhenAvailable(
            store, () => CreateCandidacy("node-1", TimeSpan.FromMilliseconds(1500)), "did not respond");
    }

    [Fact, AlsoTimed]
    public async Task Revoking_the_lease_notifies_the_leader_immediately_and_the_next_renewal_reports_lost()
    {
        var renewalRequested = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        var store = Store();
        var grant = await Acquire(
            store,
            CreateCandidacy(
                "node-1", renewNow: () => renewalRequested.TrySetResult(BootClock.Instance.GetTimestamp())));
        await Task.Delay(TimeSpan.FromMilliseconds(300));
        var revoked = BootClock.Instance.GetTimestamp();
        await EtcdHelpers.RevokeAsync(Admin, (await ReadSnapshotAsync()).Term!.Lease);
        var notified = await renewalRequested.Task.WaitAsync(WaitTimeout);
        Assert.True(notified >= revoked, "The leader was notified before its lease was revoked.");
        TimingBounds.AssertAtMost(TimeSpan.FromMilliseconds(500), Between(revoked, notified), "Notifying the leader");
        Assert.Equal(RenewAnswer.Lost, await store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), TestCancellation));
    }

    [Fact]
    public async Task A_renewal_reports_lost_if_the_leader_key_was_deleted_although_the_etcd_lease_exists()
    {
        var store = Store();
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await EtcdHelpers.DeleteAsync(Admin, (await ReadSnapshotAsync()).Term!.Key);
        Assert.Equal(RenewAnswer.Lost, await store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), TestCancellation));
    }

    [Fact]
    public async Task A_renewal_reports_lost_if_the_leader_key_was_deleted_and_recreated()
    {
        var store = Store();
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        var term = (await ReadSnapshotAsync()).Term!;
        await EtcdHelpers.DeleteAsync(Admin, term.Key);
        await EtcdHelpers.PutAsync(Admin, term.Key, "again", term.Lease);
        Assert.Equal(RenewAnswer.Lost, await store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), TestCancellation));
    }

    [Fact]
    public async Task After_the_leader_key_is_deleted_the_next_candidate_waits_out_the_trust_window()
    {
        var leaseDuration = TestLeases.ForDirectCalls;
        var store = Store();
        var unrenewed = await Acquire(store, CreateCandidacy("node-1", leaseDuration));
        // The next candidate must check at least once in the lease's last second, in which etcd reports a TTL of 0.
        var next = Campaign(
            Store(),
            new Candidacy(
                Election,
                CreateCandidacy("node-2").Id,
                leaseDuration)
            { RetryPeriod = TimeSpan.FromMilliseconds(200) });
        await UntilQueueLength(2);
        await EtcdHelpers.DeleteAsync(Admin, (await ReadSnapshotAsync()).Term!.Key);
        var after = await next.WaitAsync(WaitTimeout);
        Assert.True(
            Between(unrenewed.AnchoredAt, after.AnchoredAt) >= leaseDuration - TimeSpan.FromMilliseconds(2),
            "the trust windows of two leaders overlapped");
    }
}
