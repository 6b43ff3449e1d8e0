using AspireElection.Hosting;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Postgres.SharedSessions;

/// <summary>
/// Tests how PostgreSQL sessions that several elections share handle a lost term or an unavailable server, and that the
/// elections of a host share one store.
/// </summary>
[Collection(SharedSessionsPostgres.Name)]
public sealed class SharedStoreTests(PostgresServer server) : SharedSessionFacts(server)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task If_the_store_lost_the_term_a_waiter_waits_one_lease_duration_after_its_lock_wait_was_aborted(
        bool leadsAnother)
    {
        var leaseDuration = TestLeases.Short;
        var (one, two) = (CreateStore(), CreateStore());
        var held = await Acquire(one, CreateCandidacy("node-1"));
        // The waiter last saw the leader some time ago, and the leader has kept renewing since.
        var sighting = new Sighting(
            new Leader("node-1", held.Term.Candidate.Incarnation, null, held.Term.Token, DateTimeOffset.UnixEpoch),
            Clock.GetTimestamp());
        // If the waiter's store leads another election, it has a second session, which is terminated first.
        var other = leadsAnother
            ? await Acquire(two, CandidacyFor($"{Election}-other", "node-2", leaseDuration))
            : null;
        var waiting = Acquire(two, CreateCandidacyWithSighting());
        await UntilWatched([Election]);
        var interruptedAt = Clock.GetTimestamp();
        await Server.QueryAsync($"DELETE FROM election_terms WHERE election = '{Election}'");
        if (other is not null)
        {
            await Server.QueryAsync(
                $"SELECT pg_terminate_backend(backend_pid) FROM election_terms WHERE token = {other.Term.Token}");
            await Until(() => !RenewRequests.IsEmpty, "the store notices that its session ended");
        }

        // The waiting session ends before the holder's session, as it does when the server crashes.
        await Server.QueryAsync(
            "SELECT count(pg_terminate_backend(pid, 5000)) FROM pg_stat_activity WHERE datname = current_database() " +
            "AND wait_event = 'advisory'");
        await TerminateHolderAsync();
        Grant? next = null;
        await Until(async () =>
        {
            try
            {
                next = await waiting;
                return true;
            }
            catch (StoreUnavailableException)
            {
                // Campaign again, as a candidate would.
                waiting = Acquire(two, CreateCandidacyWithSighting());
                return false;
            }
        }, "the waiter acquires the lease");
        Assert.True(
            next!.AnchoredAt >= interruptedAt + leaseDuration.ToTicksOf(Clock),
            $"The lease was acquired only {(next.AnchoredAt - interruptedAt) * 1000.0 / Clock.TimestampFrequency:0} " +
            "ms after the wait was interrupted.");

        Candidacy CreateCandidacyWithSighting()
        {
            var candidacy = CreateCandidacy("node-2", leaseDuration);
            candidacy.Saw(sighting);
            return candidacy;
        }
    }

    [Fact]
    public async Task An_unreachable_server_is_reported_to_every_candidate()
    {
        using var absent = new RefusingPort();
        var unreachable =
            new NpgsqlConnectionStringBuilder(Server.ConnectionString) { Port = absent.Port }.ConnectionString;
        var store = CreateStore(unreachable);
        foreach (var election in Elections(3))
            Assert.Contains(
                "not reached",
                (await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                    Acquire(store, CandidacyFor(election, "node-1")))).Message,
                StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_waiting_candidate_gets_an_error_when_the_server_becomes_unavailable()
    {
        var proxy = CreateProxy();
        var (one, two) = (CreateStore(), CreateStore(Through(proxy)));
        await Acquire(one, CreateCandidacy("node-1"));
        var waiting = Acquire(two, CreateCandidacy("node-2"));
        await UntilRegistered([Election]);
        proxy.Refuse();
        await Assert.ThrowsAsync<StoreUnavailableException>(() => waiting);
    }

    [Fact]
    public async Task Elections_of_one_host_share_a_store()
    {
        var services = new ServiceCollection();
        services.AddElection("one").UsePostgres(Source);
        services.AddElection("two").UsePostgres(Source);
        await using var provider = services.BuildServiceProvider();
        var stores = ((string[])["one", "two"])
            .Select(e => (PostgresStore)provider.GetRequiredKeyedService<IElectionStore>(e))
            .ToList();
        Assert.Same(stores[0], stores[1]);
        var held = await Task.WhenAll(
            Acquire(stores[0], CreateCandidacy("node-1")),
            Acquire(stores[1], CandidacyFor($"{Election}-two", "node-1")));
        await AssertAllAsync(RenewAnswer.Renewed, stores[0], held);
    }
}
