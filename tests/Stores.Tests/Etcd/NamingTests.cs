using AspireElection.Faults.Harness;
using AspireElection.Stores.Etcd;
using AspireElection.Stores.Tests.Servers;
using Etcdserverpb;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>Who gives its seat back names its successor: when it does, when it must not, and what whoever is named makes of it.</summary>
public sealed class NamingTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task A_release_begins_the_term_of_who_stands_right_behind_in_one_write()
    {
        var (leading, held, waiting) = await LeadBeforeAsync(Store(), Stand("next"), priority: 5);
        var before = (await LookAsync()).Revision;
        await leading.ReleaseAsync(held.Term, Ending);
        var grant = await waiting.WaitAsync(Bound);
        // Key, term and fence are of one revision; nothing was written after it.
        var look = await LookAsync();
        Assert.Equal(before + 1, look.Revision);
        Assert.Equal(before + 1, look.TermModified);
        Assert.Equal(("next", grant.Term.Token), (look.Term!.Holder.NodeId, look.Term.Token));
        Assert.True(grant.GivenBack);
        Assert.True(grant.Term.Token > held.Term.Token);
    }

    [Fact]
    public async Task Who_was_named_and_is_dead_costs_its_lease_at_most()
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
    public async Task Who_is_named_as_it_leaves_gives_the_term_back()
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
        // It hears of its term, and cannot ask whether it is true.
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
        Assert.True((await LookAsync()).Term is { Released: true, Holder.NodeId: "leaving" }, "it was named and did not give the term back");
    }

    [Fact]
    public async Task A_better_one_that_the_leader_has_not_heard_of_is_not_passed_over()
    {
        var (leading, line) = (Store(), EtcdKeys.Line(Election));
        var held = await Acquire(leading, Stand("leader", priority: 7));
        var record = (await LookAsync()).Term!;
        var worse = await PutAsync("worse", TimeSpan.FromMinutes(1));
        // Those whose names come after and before the leader's own, of which it is told neither.
        foreach (var better in (string[])[line + "zz", line + "!"])
        {
            var seenIn = (await LookAsync()).Revision;
            await EtcdFacts.PutAsync(Admin, better, Place.ValueOf(Stand("better", priority: 3)));
            Assert.False(await NameAsync(record, worse, seenIn), "a better one was passed over");
            var look = await LookAsync();
            Assert.True(look.Term is { Released: true, Holder.NodeId: "leader" }, "it was given back to whoever asks");
            // As it was, for the other one.
            await EtcdFacts.DeleteAsync(Admin, better);
            await EtcdFacts.PutAsync(Admin, record.Key, "leader");
            await EtcdFacts.PutAsync(Admin, EtcdKeys.Term(Election), record.ToString());
            record = record with { Created = (await LookAsync()).Line.Single(p => p.Key == record.Key).Created };
            await EtcdFacts.PutAsync(Admin, EtcdKeys.Term(Election), record.ToString());
        }

        // And nobody better: its own rank does not count.
        Assert.True(await NameAsync(record, worse));
        Assert.Equal(RenewAnswer.Lost, await leading.RenewAsync(held.Term, TimeSpan.FromMinutes(1), Ending));
    }

    [Fact]
    public async Task Who_follows_a_term_that_was_given_back_is_the_first_in_the_line()
    {
        var older = await PutAsync("older", TimeSpan.FromMinutes(1));
        var before = await PutAsync("before", TimeSpan.FromMinutes(1));
        await using var proxy = await GrpcProxy.StartAsync(Server.ConnectionString);
        var waiting = await CampaignBehindAsync(proxy, "next", 3);
        var left = await LeaveAsync(before);
        // It was tried and refused by the time that the older one is watched; whoever takes it wrongly has it by then.
        await Until(() => waiting.IsCompleted || proxy.Asked.Any(a => a.Method == "Watch" && WatchRequest.Parser.ParseFrom(a.Message).CreateRequest.Key.ToStringUtf8() == older.Key), "it waits behind the older one");
        Assert.Equal(left, (await LookAsync()).TermModified);
        await EtcdFacts.DeleteAsync(Admin, older.Key);
        Assert.Equal("next", (await waiting.WaitAsync(Bound)).Term.Candidate.NodeId);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Nobody_is_named_by_a_term_that_is_over_or_at_a_place_that_is_another_now(bool over, bool moved)
    {
        await Acquire(Store(), Stand("leader"));
        var record = (await LookAsync()).Term!;
        var next = await PutAsync("next", TimeSpan.FromMinutes(1));
        if (over)
            await EtcdFacts.PutAsync(Admin, EtcdKeys.Term(Election), (record with { Token = record.Token + 1 }).ToString());
        // Of the same name, and put anew since: the oldest of all, where one looks at nothing else.
        var named = moved ? next with { Created = next.Created - 1 } : next;
        Assert.False(await NameAsync(record, named));
        Assert.Equal(moved, (await LookAsync()).Term!.Released);
    }

    [Fact]
    public async Task A_seat_whose_leader_lost_its_key_is_given_to_nobody()
    {
        await Acquire(Store(), Stand("leader"));
        var record = (await LookAsync()).Term!;
        var next = await PutAsync("next", TimeSpan.FromMinutes(1));
        await EtcdFacts.DeleteAsync(Admin, record.Key);
        Assert.False(await NameAsync(record, next));
        Assert.Equal(record.ToString(), (await LookAsync()).Term!.ToString());
    }

    [Fact]
    public async Task Who_has_seen_a_higher_token_than_the_one_it_is_given_takes_a_higher_one()
    {
        var remembering = Stand("next");
        remembering.SawToken(FencingToken.Max / 2);
        var (leading, held, waiting) = await LeadBeforeAsync(Store(), remembering);
        await leading.ReleaseAsync(held.Term, Ending);
        Assert.True((await waiting.WaitAsync(Bound)).Term.Token > FencingToken.Max / 2);
    }

    [Fact]
    public async Task Who_is_named_over_a_term_that_may_be_trusted_in_still_waits_for_its_end()
    {
        // An earlier life of the data, of which one candidate alone has heard.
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
        Assert.True((await waiting.WaitAsync(Bound)).AnchoredAt >= seen.EndsAt, "two may trust at one time");
    }

    [Fact]
    public async Task The_last_words_of_who_named_a_successor_are_kept_and_nothing_else()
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

    /// <summary>A leader that knows of one candidate behind it.</summary>
    private async Task<(EtcdStore Leading, Grant Held, Task<Grant> Waiting)> LeadBeforeAsync(EtcdStore store, Candidacy next, int priority = 0)
    {
        var leading = Store();
        var held = await Acquire(leading, Stand("leader", priority: priority));
        var waiting = Campaign(store, next);
        await UntilInLine(2);
        await UntilKnownAsync(leading, 1);
        return (leading, held, waiting);
    }

    /// <summary>By a leader that has seen the line in a revision; else as it is now.</summary>
    private async Task<bool> NameAsync(TermRecord record, Place next, long? seenIn = null)
    {
        seenIn ??= (await LookAsync()).Revision;
        var named = record with { Token = record.Token + 1, Holder = next.Candidate!.Value, Key = next.Key, Created = next.Created };
        return await Admin.GiveBackAsync(Election, record, record.To(Election, named, seenIn.Value), default);
    }

    /// <summary>A candidate behind whoever stands there, which is told of terms as well, as every candidate of the library is.</summary>
    private async Task<Task<Grant>> CampaignBehindAsync(GrpcProxy proxy, string node, int inLine)
    {
        var store = Store(proxy.Address);
        await SightedAsync(store, _ => true);
        var waiting = Campaign(store, Stand(node));
        await UntilInLine(inLine);
        return waiting;
    }

    /// <summary>
    /// The leader that stood there gives its term back, and then its place: who waits is told of the first by one watch and of the
    /// second by another, and has to hear of the term first.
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

    /// <summary>A place that nobody keeps, as of a process that was killed.</summary>
    private async Task<Place> PutAsync(string node, TimeSpan lease)
    {
        var (id, _) = await Admin.GrantAsync(lease, default);
        var key = EtcdKeys.Place(Election, id);
        await EtcdFacts.PutAsync(Admin, key, Place.ValueOf(Stand(node, lease)), id);
        return (await LookAsync()).Line.Single(p => p.Key == key);
    }

    /// <summary>Until the leader was told of so many behind it.</summary>
    private Task UntilKnownAsync(EtcdStore store, int behind) =>
        Until(() => store.KnownBehind(Election) == behind, $"the leader knows of {behind} behind it");
}
