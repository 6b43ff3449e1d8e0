using AspireElection.Stores.Postgres;

namespace AspireElection.Stores.Tests.Postgres;

/// <summary>Runs a term before a server fault and checks when the next term begins.</summary>
public abstract class RecoveryFacts : HarmedServerFacts
{
    protected static readonly TimeSpan Lease = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Acquires a lease and optionally releases it. If <paramref name="durable"/> is true, the result is then flushed
    /// to disk.
    /// </summary>
    protected async Task<(PostgresStore Store, Term Term)> LeadAsync(TimeSpan lease, bool released, bool durable = true)
    {
        var store = NewStore();
        var term = (await AcquireOnceBack(store, () => Stand("node-1", lease))).Term;
        if (released)
            await store.ReleaseAsync(term, CancellationToken.None);
        if (!durable)
            return (store, term);
        await Server.QueryAsync("CHECKPOINT");
        await Server.QueryAsync("SELECT pg_switch_wal()");
        return (store, term);
    }

    protected async Task FollowAsync(string server, Term before, long broken, TimeSpan lease, bool immediately, CandidateId? candidate = null)
    {
        var next = await AcquireOnceBack(NewStore(server), () => candidate is { } own ? new Candidacy(Election, own, lease) : Stand("node-2", lease));
        var waited = TimeSpan.FromSeconds((double)(next.AnchoredAt - broken) / Clock.TimestampFrequency);
        Assert.True(next.Term.Token > before.Token);
        Assert.True(immediately ? waited < lease : waited >= lease, $"The lease was acquired {waited.TotalSeconds:0.000} s after the server fault.");
    }
}
