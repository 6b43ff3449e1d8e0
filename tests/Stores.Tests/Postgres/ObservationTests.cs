using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests what observers see when a lease's row names a leader that no longer holds the lock.</summary>
[Collection(SharedPostgres.Name)]
public sealed class ObservationTests(PostgresServer server) : PostgresFacts(server)
{
    [Fact]
    public async Task A_leader_whose_session_has_ended_is_reported_to_observers_until_its_lease_expires()
    {
        var grant = await Acquire(CreateStore(), CreateCandidacy("node-1"));
        await TerminateHolderAsync();
        await UntilSessionIsGone("node-1");
        Assert.Equal(grant.Term.Token, (await ObserveOnceAsync()).Leader?.Term);

        await AgeRenewalAsync(LongLease);

        var seen = await ObserveOnceAsync();
        Assert.Null(seen.Leader);
        Assert.False(seen.Released);
    }

    private async Task<Sighting> ObserveOnceAsync()
    {
        await using var seen = CreateStore().ObserveAsync(Election, CancellationToken.None).GetAsyncEnumerator();
        Assert.True(await seen.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        return seen.Current;
    }
}
