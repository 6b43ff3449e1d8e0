using AspireElection.Stores.Etcd;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using Etcdserverpb;

namespace AspireElection.Tests.Etcd;

/// <summary>
/// Tests direct handover: when a releasing leader designates its successor, when it must not, and how the successor
/// responds.
/// </summary>
public sealed class DirectHandoverTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task A_release_starts_the_term_of_the_next_candidate_in_one_write()
    {
        var (leading, held, waiting) = await LeadWithWaiterAsync(Store(), CreateCandidacy("next"), priority: 5);
        var before = (await ReadSnapshotAsync()).Revision;
        await leading.ReleaseAsync(held.Term, TestCancellation);
        var grant = await waiting.WaitAsync(WaitTimeout);
        // The leader's queue key, the term record and the write fence changed in one revision, and nothing was written
        // afterward.
        var snapshot = await ReadSnapshotAsync();
        Assert.Equal(before + 1, snapshot.Revision);
        Assert.Equal(before + 1, snapshot.TermModified);
        Assert.Equal(("next", grant.Term.Token), (snapshot.Term!.Holder.NodeId, snapshot.Term.Token));
        Assert.True(grant.PreviousTermReleased);
        Assert.True(grant.Term.Token > held.Term.Token);
    }

    [Fact, AlsoTimed]
    public async Task A_dead_successor_delays_the_election_by_at_most_its_lease_duration()
    {
        var leaseDuration = TestLeases.ForDirectCalls;
        var leading = Store();
        var held = await Acquire(leading, CreateCandidacy("leader"));
        await PutDeadEntryAsync("dead", leaseDuration);
        await UntilQueueLength(2);
        var waiting = Campaign(Store(), CreateCandidacy("next"));
        await UntilQueueLength(3);
        await UntilKnownAsync(leading, 2);
        await leading.ReleaseAsync(held.Term, TestCancellation);
        Assert.Equal("dead", (await ReadSnapshotAsync()).Term!.Holder.NodeId);
        var grant = await waiting.WaitAsync(TimingBounds.Limit(leaseDuration + MaxExpiryDelay * 3));
        Assert.Equal("next", grant.Term.Candidate.NodeId);
    }

    [Fact, Suite(TestSuite.Timing)]
    public async Task A_candidate_that_is_designated_while_it_cancels_releases_the_term()
    {
        var leading = Store();
        var held = await Acquire(leading, CreateCandidacy("leader"));
        await using var proxy = new TcpProxy(Server.Port);
        var store = Store($"http://127.0.0.1:{proxy.Port}");
        var watches = new TaskCompletionSource();
        var notified = ObserveUntilAsync(store, s =>
        {
            watches.TrySetResult();
            return s.Leader?.NodeId == "leaving";
        });
        await watches.Task.WaitAsync(WaitTimeout);
        using var leave = new CancellationTokenSource();
        var leaving = store.AcquireAsync(CreateCandidacy("leaving"), leave.Token).AsTask();
        await UntilQueueLength(2);
        await UntilKnownAsync(leading, 1);
        // The candidate is notified of its term, but cannot send the read that confirms it.
        proxy.ToServer.Hold();
        await leading.ReleaseAsync(held.Term, TestCancellation);
        await notified.WaitAsync(WaitTimeout);
        Assert.False(leaving.IsCompleted);
        await leave.CancelAsync();
        proxy.ToServer.Restore();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaving.WaitAsync(WaitTimeout));
        await UntilQueueLength(0);
        Assert.True(
            (await ReadSnapshotAsync()).Term is { Released: true, Holder.NodeId: "leaving" },
            "the designated successor did not release the term");
    }

    [Fact]
    public async Task A_handover_does_not_skip_a_higher_priority_candidate_that_the_leader_has_not_seen()
    {
        var (leading, queue) = (Store(), EtcdKeys.Queue(Election));
        var held = await Acquire(leading, CreateCandidacy("leader", priority: 7));
        var record = (await ReadSnapshotAsync()).Term!;
        var lowPriority = await PutDeadEntryAsync("worse", TimeSpan.FromMinutes(1));
        // These queue keys sort after and before the leader's key. The leader's snapshot of the queue includes neither.
        foreach (var highPriorityKey in (string[])[queue + "zz", queue + "!"])
        {
            var queueRevision = (await ReadSnapshotAsync()).Revision;
            await EtcdHelpers.PutAsync(
                Admin, highPriorityKey, QueueRecord.ValueOf(CreateCandidacy("better", priority: 3)));
            Assert.False(
                await TryHandoverAsync(record, lowPriority, queueRevision), "a higher-priority candidate was skipped");
            var snapshot = await ReadSnapshotAsync();
            Assert.True(
                snapshot.Term is { Released: true, Holder.NodeId: "leader" },
                "the term must be released without a successor");
            // Restore the initial state for the next iteration.
            await EtcdHelpers.DeleteAsync(Admin, highPriorityKey);
            await EtcdHelpers.PutAsync(Admin, record.Key, "leader");
            await EtcdHelpers.PutAsync(Admin, EtcdKeys.Term(Election), record.ToString());
            record =
                record with { Created = (await ReadSnapshotAsync()).Queue.Single(p => p.Key == record.Key).Created };
            await EtcdHelpers.PutAsync(Admin, EtcdKeys.Term(Election), record.ToString());
        }

        // Without a new candidate the handover succeeds, regardless of the leader's own priority.
        Assert.True(await TryHandoverAsync(record, lowPriority));
        Assert.Equal(RenewAnswer.Lost, await leading.RenewAsync(held.Term, TimeSpan.FromMinutes(1), TestCancellation));
    }

    [Fact]
    public async Task After_a_release_without_a_successor_only_the_head_of_the_queue_acquires_the_lease()
    {
        var older = await PutDeadEntryAsync("older", TimeSpan.FromMinutes(1));
        var before = await PutDeadEntryAsync("before", TimeSpan.FromMinutes(1));
        await using var proxy = await GrpcProxy.StartAsync(Server.ConnectionString);
        var waiting = await CampaignBehindAsync(proxy, "next", 3);
        var releasedRevision = await LeaveAsync(before);
        // Once the candidate watches the older queue entry, any attempt to acquire the lease has been rejected. A
        // candidate that wrongly succeeds has completed by then.
        await Until(
            () =>
                waiting.IsCompleted ||
                proxy.Requests.Any(a =>
                    a.Method == "Watch" &&
                    WatchRequest.Parser.ParseFrom(a.Message).CreateRequest.Key.ToStringUtf8() == older.Key),
            "the candidate waits behind the older entry");
        Assert.Equal(releasedRevision, (await ReadSnapshotAsync()).TermModified);
        await EtcdHelpers.DeleteAsync(Admin, older.Key);
        Assert.Equal("next", (await waiting.WaitAsync(WaitTimeout)).Term.Candidate.NodeId);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_handover_fails_if_the_term_has_ended_or_the_successor_key_was_recreated(
        bool hasTermEnded, bool isKeyRecreated)
    {
        await Acquire(Store(), CreateCandidacy("leader"));
        var record = (await ReadSnapshotAsync()).Term!;
        var next = await PutDeadEntryAsync("next", TimeSpan.FromMinutes(1));
        if (hasTermEnded)
            await EtcdHelpers.PutAsync(
                Admin, EtcdKeys.Term(Election), (record with { Token = record.Token + 1 }).ToString());
        // Simulate a successor whose queue key was re-created: it has the same name but a different creation revision.
        var successor = isKeyRecreated ? next with { Created = next.Created - 1 } : next;
        Assert.False(await TryHandoverAsync(record, successor));
        Assert.Equal(isKeyRecreated, (await ReadSnapshotAsync()).Term!.Released);
    }

    [Fact]
    public async Task A_handover_fails_if_the_leader_key_was_deleted()
    {
        await Acquire(Store(), CreateCandidacy("leader"));
        var record = (await ReadSnapshotAsync()).Term!;
        var next = await PutDeadEntryAsync("next", TimeSpan.FromMinutes(1));
        await EtcdHelpers.DeleteAsync(Admin, record.Key);
        Assert.False(await TryHandoverAsync(record, next));
        Assert.Equal(record.ToString(), (await ReadSnapshotAsync()).Term!.ToString());
    }

    [Fact]
    public async Task A_successor_that_has_seen_a_higher_fencing_token_acquires_a_term_with_a_token_above_it()
    {
        var remembering = CreateCandidacy("next");
        remembering.SawToken(FencingToken.Max / 2);
        var (leading, held, waiting) = await LeadWithWaiterAsync(Store(), remembering);
        await leading.ReleaseAsync(held.Term, TestCancellation);
        Assert.True((await waiting.WaitAsync(WaitTimeout)).Term.Token > FencingToken.Max / 2);
    }

    [Fact]
    public async Task A_successor_still_waits_out_the_trust_window_of_a_term_that_the_server_lost()
    {
        // Simulate a term from before a data loss, which only one candidate has observed.
        var other = CreateCandidacy("other");
        var key = EtcdKeys.QueueEntry(Election, 1);
        var lost = new TermRecord(
            5, other.Id, null, DateTimeOffset.UnixEpoch, key, 1, 1, Seconds: 3, FirstToken: 5, Released: false);
        await EtcdHelpers.PutAsync(Admin, key, QueueRecord.ValueOf(other));
        await EtcdHelpers.PutAsync(Admin, EtcdKeys.Term(Election), lost.ToString());
        var next = CreateCandidacy("next");
        var seen = await ObserveUntilAsync(Store(), s => s.Leader?.NodeId == "other");
        next.Saw(seen);
        await EtcdHelpers.DeleteAsync(Admin, key);
        await EtcdHelpers.DeleteAsync(Admin, EtcdKeys.Term(Election));

        var (leading, held, waiting) = await LeadWithWaiterAsync(Store(), next);
        await leading.ReleaseAsync(held.Term, TestCancellation);
        Assert.True(
            (await waiting.WaitAsync(WaitTimeout)).AnchoredAt >= seen.EndsAt,
            "the trust windows of two leaders may overlap");
    }

    [Fact]
    public async Task After_a_handover_the_old_leader_can_write_only_its_handover_note_until_the_successor_writes()
    {
        var next = Store();
        var (leading, held, waiting) = await LeadWithWaiterAsync(next, CreateCandidacy("next"));
        await leading.WriteAsync(held.Term, "job", "1", TestCancellation);
        await leading.ReleaseAsync(held.Term, TestCancellation);
        var grant = await waiting.WaitAsync(WaitTimeout);
        await leading.WriteAsync(held.Term, "handover/end", "goodbye", TestCancellation);
        await Assert.ThrowsAsync<StaleTermException>(() =>
            leading.WriteAsync(held.Term, "job", "2", TestCancellation).AsTask());
        await Assert.ThrowsAsync<StaleTermException>(() =>
            leading.AppendAsync(held.Term, "history", "2", 9, TestCancellation).AsTask());
        await next.WriteAsync(grant.Term, "job", "3", TestCancellation);
        await Assert.ThrowsAsync<StaleTermException>(() =>
            leading.WriteAsync(held.Term, "handover", "late", TestCancellation).AsTask());
        Assert.Equal(
            [new("handover/end", "goodbye"), new("job", "3")],
            (await next.ReadAsync(Election, "", TestCancellation)).OrderBy(v => v.Key));
    }

    /// <summary>Sets up a leader that has seen one waiting candidate.</summary>
    private async Task<(EtcdStore Leading, Grant Held, Task<Grant> Waiting)> LeadWithWaiterAsync(
        EtcdStore store, Candidacy next, int priority = 0)
    {
        var leading = Store();
        var held = await Acquire(leading, CreateCandidacy("leader", priority: priority));
        var waiting = Campaign(store, next);
        await UntilQueueLength(2);
        await UntilKnownAsync(leading, 1);
        return (leading, held, waiting);
    }

    /// <summary>
    /// Hands over as a leader that read the queue at the given revision, which defaults to the current one.
    /// </summary>
    private async Task<bool> TryHandoverAsync(TermRecord record, QueueRecord next, long? queueRevision = null)
    {
        queueRevision ??= (await ReadSnapshotAsync()).Revision;
        var successor = record with
        {
            Token = record.Token + 1,
            Holder = next.Candidate!.Value,
            Key = next.Key,
            Created = next.Created,
        };
        return await Admin.ReleaseAsync(
            Election, record, record.CreateHandover(Election, successor, queueRevision.Value), default);
    }

    /// <summary>
    /// Starts a candidate at the end of the queue. Its store also watches term records, as that of every real candidate
    /// does.
    /// </summary>
    private async Task<Task<Grant>> CampaignBehindAsync(GrpcProxy proxy, string node, int queueLength)
    {
        var store = Store(proxy.Address);
        await ObserveUntilAsync(store, _ => true);
        var waiting = Campaign(store, CreateCandidacy(node));
        await UntilQueueLength(queueLength);
        return waiting;
    }

    /// <summary>
    /// Simulates a leader that releases its term and then deletes its queue key. A waiting candidate learns of the two
    /// changes through separate watches, and must see the released term first.
    /// </summary>
    private async Task<long> LeaveAsync(QueueRecord leader)
    {
        var released = new TermRecord(
            FencingToken.Next(0, 0, 0), leader.Candidate!.Value, null, DateTimeOffset.UnixEpoch, leader.Key,
            leader.Created, 1, Seconds: 2, FirstToken: 1, Released: true);
        await EtcdHelpers.PutAsync(Admin, EtcdKeys.Term(Election), released.ToString());
        var releasedRevision = (await ReadSnapshotAsync()).TermModified;
        await EtcdHelpers.DeleteAsync(Admin, leader.Key);
        return releasedRevision;
    }

    /// <summary>Creates a queue entry that is never renewed, as if its process had been killed.</summary>
    private async Task<QueueRecord> PutDeadEntryAsync(string node, TimeSpan leaseDuration)
    {
        var (id, _) = await Admin.GrantAsync(leaseDuration, default);
        var key = EtcdKeys.QueueEntry(Election, id);
        await EtcdHelpers.PutAsync(Admin, key, QueueRecord.ValueOf(CreateCandidacy(node, leaseDuration)), id);
        return (await ReadSnapshotAsync()).Queue.Single(p => p.Key == key);
    }

    /// <summary>Waits until the leader has seen the given number of waiting candidates.</summary>
    private Task UntilKnownAsync(EtcdStore store, int waiterCount) =>
        Until(
            () => store.GetKnownWaiterCount(Election) == waiterCount,
            $"the leader has seen {waiterCount} waiting candidates");
}
