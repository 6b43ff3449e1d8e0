using AspireElection.Stores.Postgres;

namespace AspireElection.Tests.Postgres;

/// <summary>Runs a term before a server fault and checks when the next term begins.</summary>
public abstract class RecoveryFacts : DedicatedServerFacts
{
    protected static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Acquires a lease and optionally releases it. If <paramref name="durable"/> is true, the server's changes are
    /// then flushed to disk.
    /// </summary>
    protected async Task<(PostgresStore Store, Term Term)> LeadAsync(
        TimeSpan leaseDuration, bool released, bool durable = true)
    {
        var store = CreateStore();
        var term = (await AcquireWhenAvailable(store, () => CreateCandidacy("node-1", leaseDuration))).Term;
        if (released)
            await store.ReleaseAsync(term, CancellationToken.None);
        if (!durable)
            return (store, term);
        await Server.QueryAsync("CHECKPOINT");
        await Server.QueryAsync("SELECT pg_switch_wal()");
        return (store, term);
    }

    protected async Task AssertNextTermAsync(
        string server,
        Term before,
        long faultAt,
        TimeSpan leaseDuration,
        bool immediately,
        CandidateId? candidate = null)
    {
        var next = await AcquireWhenAvailable(
            CreateStore(server),
            () =>
                candidate is { } own
                    ? new Candidacy(Election, own, leaseDuration)
                    : CreateCandidacy("node-2", leaseDuration));
        var waited = TimeSpan.FromSeconds((double)(next.AnchoredAt - faultAt) / Clock.TimestampFrequency);
        Assert.True(next.Term.Token > before.Token);
        Assert.True(
            immediately ? waited < leaseDuration : waited >= leaseDuration,
            $"The lease was acquired {waited.TotalSeconds:0.000} s after the server fault.");
    }
}
