using AspireElection.Stores;
using AspireElection.Stores.Postgres;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests a session that a dedicated thread owns. No test observes, so no listening session wakes it.</summary>
public sealed class SessionThreadTests : DedicatedServerFacts
{
    private const string HolderPid = "SELECT backend_pid FROM election_terms WHERE election = $1";

    [Fact]
    public async Task Without_a_wake_up_a_release_is_only_delayed_and_the_session_can_lead_again()
    {
        var store = CreateStore();
        var first = await Acquire(store, CreateProtectedCandidacy());
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, first));

        await store.ReleaseAsync(first.Term, TestCancellation);

        var other = CreateStore();
        var second = await Acquire(other, CreateCandidacy("node-2"));
        Assert.True(second.PreviousTermReleased);
        await other.ReleaseAsync(second.Term, TestCancellation);
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, await Acquire(store, CreateProtectedCandidacy())));
    }

    [Fact]
    public async Task The_thread_notices_the_end_of_its_session_and_a_blocking_renewal_reports_the_loss()
    {
        var store = CreateStore();
        var notified = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var grant = await Acquire(store, CreateProtectedCandidacy(() => notified.TrySetResult()));

        await TerminateHolderAsync();

        await notified.Task.WaitAsync(WaitTimeout);
        Assert.Equal(RenewAnswer.Lost, await RenewBlockingAsync(store, grant));
    }

    [Fact]
    public async Task An_overdue_blocking_renewal_notifies_the_session_from_a_new_connection()
    {
        var store = CreateStore();
        var grant = await Acquire(store, CreateProtectedCandidacy());
        var backend = await QueryScalarAsync<int>(HolderPid, Election);
        await using var listener = await Source.OpenConnectionAsync();
        await listener.RunAsync([new($"LISTEN aspire_election_wake_{backend}")], TestCancellation);

        Signal.Send(backend, Signal.Stop);
        try
        {
            _ = RenewBlockingAsync(store, grant);
            Assert.True(await listener.WaitAsync(WaitTimeout));
        }
        finally
        {
            Signal.Send(backend, Signal.Continue);
        }
    }

    private static Task<RenewAnswer> RenewBlockingAsync(PostgresStore store, Grant grant)
    {
        var renew = StoreCapabilities.Of(store).RenewBlocking!;
        return Task.Factory.StartNew(
            () => renew([grant.Term], LongLease).Single(),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default).Unwrap();
    }

    private Candidacy CreateProtectedCandidacy(Action? renewNow = null) =>
        new(Election, new CandidateId("node-1", "1"), LongLease, renewNow: renewNow) { MayRenewBlocking = true };
}
