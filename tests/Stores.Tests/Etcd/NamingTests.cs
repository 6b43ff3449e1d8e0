using AspireElection.Faults.Harness;
using AspireElection.Stores.Etcd;
using AspireElection.Stores.Tests.Servers;
using Etcdserverpb;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>
/// Tests direct handover: when a releasing leader designates its successor, when it must not, and how the successor
/// responds.
/// </summary>
public sealed class NamingTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task A_release_starts_the_term_of_the_next_candidate_in_one_write()
    {
        var (leading, held, waiting) = await LeadBeforeAsync(Store(), Stand("next"), priority: 5);
        var before = (await LookAsync()).Revision;
        await leading.ReleaseAsync(held.Term, Ending);
        var grant = await waiting.WaitAsync(Bound);
        // The key, the term and the fence changed in one revision, and nothing was written afterward.
        var look = await LookAsync();
        Assert.Equal(before + 1, look.Revision);
        Assert.Equal(before + 1, look.TermModified);
        Assert.Equal(("next", grant.Term.Token), (look.Term!.Holder.NodeId, look.Term.Token));
        Assert.True(grant.GivenBack);
        Assert.True(grant.Term.Token > held.Term.Token);
    }

    [Fact]
    public async Task A_dead_successor_delays_the_election_by_at_most_its_lease_duration()
    {
        var lease = TestLeases.ForDirectCalls;
        var leading = Store();
        var held = await Acquire(leading, Stand("leader"));
        await PutAsync("dead", lease);
        await UntilInLine(2);
        var waiting = Campaign(Store(), Stand("next"));
        await UntilInLine(3);
        await UntilKnownAsync(leading, 2);
        await leading.ReleaseAsync(held.Term, Ending);
        Assert.Equal("dead", (await LookAsync()).Term!.Holder.NodeId);
        var grant = await waiting.WaitAsync(TimingBounds.Limit(lease + Lateness * 3));
        Assert.Equal("next", grant.Term.Candidate.NodeId);
    }

    [Fact]
    public async Task A_candidate_that_is_designated_while_it_cancels_releases_the_term()
    {
        var leading = Store();
        var held = await Acquire(leading, Stand("leader"));
        await using var proxy = new TcpProxy(Server.Port);
        var store = Store($"http://127.0.0.1:{proxy.Port}");
        var watches = new TaskCompletionSource();
        var told = SightedAsync(store, s =>
        {
            watches.TrySetResult();
            return s.Leader?.NodeId == "leaving";
        });
        await watches.Task.WaitAsync(Bound);
        using var leave = new CancellationTokenSource();
        var leaving = store.AcquireAsync(Stand("leaving"), leave.Token).AsTask();
        await UntilInLine(2);
        await UntilKnownAsync(leading, 1);
        // The candidate is notified of its term, but cannot send the read that confirms it.
        proxy.ToServer.Hold();
        await leading.ReleaseAsync(held.Term, Ending);
        await told.WaitAsync(Bound);
        Assert.False(leaving.IsCompleted);
        var canceled = Clock.GetTimestamp();
        await leave.CancelAsync();
        proxy.ToServer.Restore();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaving.WaitAsync(Bound));
        Assert.SkipWhen(
            !TimingBounds.Enforced && Clock.GetElapsedTime(canceled) >= RequestBound.Leaving * 0.9,
            "The machine stalled for the second in which a canceled campaign releases its term.");
        await UntilInLine(0);
        Assert.True((await LookAsync()).Term is { Released: true, Holder.NodeId: "leaving" }, "the designated successor did not release the term");
    }

    [Fact]
    public async Task A_handover_does_not_skip_a_higher_priority_candidate_that_the_leader_has_not_seen()
    {
        var (leading, line) = (Store(), EtcdKeys.Line(Election));
        var held = await Acquire(leading, Stand("leader", priority: 7));
        var record = (await LookAsync()).Term!;
        var worse = await PutAsync("worse", TimeSpan.FromMinutes(1));
        // These keys sort after and before the leader's key. The leader's snapshot includes neither.
        foreach (var better in (string[])[line + "zz", line + "!"])
        {
            var seenIn = (await LookAsync()).Revision;
            await EtcdFacts.PutAsync(Admin, better, Place.ValueOf(Stand("better", priority: 3)));
            Assert.False(await NameAsync(record, worse, seenIn), "a higher-priority candidate was skipped");
            var look = await LookAsync();
            Assert.True(look.Term is { Released: true, Holder.NodeId: "leader" }, "the term must be released without a successor");
            // Restore the initial state for the next iteration.
            await EtcdFacts.DeleteAsync(Admin, better);
            await EtcdFacts.PutAsync(Admin, record.Key, "leader");
            await EtcdFacts.PutAsync(Admin, EtcdKeys.Term(Election), record.ToString());
            record = record with { Created = (await LookAsync()).Line.Single(p => p.Key == record.Key).Created };
            await EtcdFacts.PutAsync(Admin, EtcdKeys.Term(Election), record.ToString());
        }

        // Without a new candidate the handover succeeds, regardless of the leader's own priority.
        Assert.True(await NameAsync(record, worse));
        Assert.Equal(RenewAnswer.Lost, await leading.RenewAsync(held.Term, TimeSpan.FromMinutes(1), Ending));
    }

    [Fact]
    public async Task After_a_release_without_a_successor_only_the_head_of_the_queue_acquires_the_lease()
    {
        var older = await PutAsync("older", TimeSpan.FromMinutes(1));
        var before = await PutAsync("before", TimeSpan.FromMinutes(1));
        await using var proxy = await GrpcProxy.StartAsync(Server.ConnectionString);
        var waiting = await CampaignBehindAsync(proxy, "next", 3);
        var left = await LeaveAsync(before);
        // Once the candidate watches the older entry, any attempt to acquire the lease has been rejected. A candidate
        // that wrongly succeeds has completed by then.
        await Until(() => waiting.IsCompleted || proxy.Asked.Any(a => a.Method == "Watch" && WatchRequest.Parser.ParseFrom(a.Message).CreateRequest.Key.ToStringUtf8() == older.Key), "the candidate waits behind the older entry");
        Assert.Equal(left, (await LookAsync()).TermModified);
        await EtcdFacts.DeleteAsync(Admin, older.Key);
        Assert.Equal("next", (await waiting.WaitAsync(Bound)).Term.Candidate.NodeId);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_handover_fails_if_the_term_has_ended_or_the_successor_key_was_recreated(bool over, bool moved)
    {
        await Acquire(Store(), Stand("leader"));
        var record = (await LookAsync()).Term!;
        var next = await PutAsync("next", TimeSpan.FromMinutes(1));
        if (over)
            await EtcdFacts.PutAsync(Admin, EtcdKeys.Term(Election), (record with { Token = record.Token + 1 }).ToString());
        // Simulate a key that has been re-created since: it has the same name but a different creation revision.
        var named = moved ? next with { Created = next.Created - 1 } : next;
        Assert.False(await NameAsync(record, named));
        Assert.Equal(moved, (await LookAsync()).Term!.Released);
    }

    [Fact]
    public async Task A_handover_fails_if_the_leader_key_was_deleted()
    {
        await Acquire(Store(), Stand("leader"));
        var record = (await LookAsync()).Term!;
        var next = await PutAsync("next", TimeSpan.FromMinutes(1));
        await EtcdFacts.DeleteAsync(Admin, record.Key);
        Assert.False(await NameAsync(record, next));
        Assert.Equal(record.ToString(), (await LookAsync()).Term!.ToString());
    }

    [Fact]
    public async Task A_successor_that_has_seen_a_higher_token_acquires_a_term_above_it()
    {
        var remembering = Stand("next");
        remembering.SawToken(FencingToken.Max / 2);
        var (leading, held, waiting) = await LeadBeforeAsync(Store(), remembering);
        await leading.ReleaseAsync(held.Term, Ending);
        Assert.True((await waiting.WaitAsync(Bound)).Term.Token > FencingToken.Max / 2);
    }

    [Fact]
    public async Task A_successor_still_waits_out_the_trust_window_of_a_term_that_the_server_lost()
    {
        // Simulate a term from before a data loss, which only one candidate has observed.
        var other = Stand("other");
        var key = EtcdKeys.Place(Election, 1);
        var lost = new TermRecord(5, other.Id, null, DateTimeOffset.UnixEpoch, key, 1, 1, Seconds: 3, First: 5, Released: false);
        await EtcdFacts.PutAsync(Admin, key, Place.ValueOf(other));
        await EtcdFacts.PutAsync(Admin, EtcdKeys.Term(Election), lost.ToString());
        var next = Stand("next");
        var seen = await SightedAsync(Store(), s => s.Leader?.NodeId == "other");
        next.Saw(seen);
        await EtcdFacts.DeleteAsync(Admin, key);
        await EtcdFacts.DeleteAsync(Admin, EtcdKeys.Term(Election));

        var (leading, held, waiting) = await LeadBeforeAsync(Store(), next);
        await leading.ReleaseAsync(held.Term, Ending);
        Assert.True((await waiting.WaitAsync(Bound)).AnchoredAt >= seen.EndsAt, "the trust windows of two leaders may overlap");
    }

    [Fact]
    public async Task After_a_handover_the_old_leader_can_write_only_its_note_until_the_successor_writes()
    {
        var next = Store();
        var (leading, held, waiting) = await LeadBeforeAsync(next, Stand("next"));
        await leading.WriteAsync(held.Term, "job", "1", Ending);
        await leading.ReleaseAsync(held.Term, Ending);
        var grant = await waiting.WaitAsync(Bound);
        await leading.WriteAsync(held.Term, "handover/end", "goodbye", Ending);
        await Assert.ThrowsAsync<StaleTermException>(() => leading.WriteAsync(held.Term, "job", "2", Ending).AsTask());
        await Assert.ThrowsAsync<StaleTermException>(() => leading.AppendAsync(held.Term, "history", "2", 9, Ending).AsTask());
        await next.WriteAsync(grant.Term, "job", "3", Ending);
        await Assert.ThrowsAsync<StaleTermException>(() => leading.WriteAsync(held.Term, "handover", "late", Ending).AsTask());
        Assert.Equal([new("handover/end", "goodbye"), new("job", "3")], (await next.ReadAsync(Election, "", Ending)).OrderBy(v => v.Key));
    }

    /// <summary>Sets up a leader that has seen one waiting candidate.</summary>
    private async Task<(EtcdStore Leading, Grant Held, Task<Grant> Waiting)> LeadBeforeAsync(EtcdStore store, Candidacy next, int priority = 0)
    {
        var leading = Store();
        var held = await Acquire(leading, Stand("leader", priority: priority));
        var waiting = Campaign(store, next);
        await UntilInLine(2);
        await UntilKnownAsync(leading, 1);
        return (leading, held, waiting);
    }

    /// <summary>
    /// Hands over as a leader that read the queue at the given revision, which defaults to the current one.
    /// </summary>
    private async Task<bool> NameAsync(TermRecord record, Place next, long? seenIn = null)
    {
        seenIn ??= (await LookAsync()).Revision;
        var named = record with { Token = record.Token + 1, Holder = next.Candidate!.Value, Key = next.Key, Created = next.Created };
        return await Admin.GiveBackAsync(Election, record, record.To(Election, named, seenIn.Value), default);
    }

    /// <summary>
    /// Starts a candidate at the end of the queue. Its store also watches term records, as that of every real candidate
    /// does.
    /// </summary>
    private async Task<Task<Grant>> CampaignBehindAsync(GrpcProxy proxy, string node, int inLine)
    {
        var store = Store(proxy.Address);
        await SightedAsync(store, _ => true);
        var waiting = Campaign(store, Stand(node));
        await UntilInLine(inLine);
        return waiting;
    }

    /// <summary>
    /// Simulates a leader that releases its term and then deletes its key. A waiting candidate learns of these through
    /// separate watches, and must see the term first.
    /// </summary>
    private async Task<long> LeaveAsync(Place leader)
    {
        var released = new TermRecord(
            FencingToken.Next(0, 0, 0), leader.Candidate!.Value, null, DateTimeOffset.UnixEpoch, leader.Key, leader.Created, 1, Seconds: 2, First: 1, Released: true);
        await EtcdFacts.PutAsync(Admin, EtcdKeys.Term(Election), released.ToString());
        var left = (await LookAsync()).TermModified;
        await EtcdFacts.DeleteAsync(Admin, leader.Key);
        return left;
    }

    /// <summary>Creates an entry that is never renewed, as if its process had been killed.</summary>
    private async Task<Place> PutAsync(string node, TimeSpan lease)
    {
        var (id, _) = await Admin.GrantAsync(lease, default);
        var key = EtcdKeys.Place(Election, id);
        await EtcdFacts.PutAsync(Admin, key, Place.ValueOf(Stand(node, lease)), id);
        return (await LookAsync()).Line.Single(p => p.Key == key);
    }

    /// <summary>Waits until the leader has seen the given number of waiting candidates.</summary>
    private Task UntilKnownAsync(EtcdStore store, int behind) =>
        Until(() => store.KnownBehind(Election) == behind, $"the leader has seen {behind} waiting candidates");
}
