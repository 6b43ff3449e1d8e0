using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>Manages the leases of one store. Elections with the same lease duration share their sessions.</summary>
internal sealed class PostgresSeats(ISeatServer server, PostgresErrors errors, TimeProvider clock, ElectionThreads threads) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TimeSpan, SeatKeeper> _keepers = [];
    private bool _closed;

    public async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        SeatKeeper? keeper;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closed, typeof(PostgresStore));
            if (!_keepers.TryGetValue(candidacy.LeaseDuration, out keeper))
                _keepers.Add(candidacy.LeaseDuration, keeper = new SeatKeeper(candidacy, server, errors, clock, threads));
        }

        return await keeper.AcquireAsync(candidacy, cancellationToken);
    }

    /// <summary>
    /// Renews a lease with a heartbeat that is sent after this call and is shared by all pending renewals.
    /// </summary>
    public async ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan lease, CancellationToken cancellationToken)
    {
        if (Find(term) is not var (held, seat))
            return RenewAnswer.Lost;
        if (lease > seat.Lease)
        {
            // The longer duration is persisted before the session timeout is extended. Otherwise, a candidate that
            // waits for the term to expire could read a duration that is too short.
            await server.LongerLeaseAsync(term, lease, cancellationToken);
            seat.Lease = lease;
        }

        var answer = await threads.Follow(held.Renew(seat, lease)).WaitAsync(cancellationToken);
        return seat.IsOver ? RenewAnswer.Lost : answer;
    }

    public async ValueTask ReleaseAsync(Term term)
    {
        try
        {
            if (Find(term) is var (held, seat))
                await threads.Follow(held.Release(seat, isGivenBack: true)).WaitAsync(SeatKeeper.CloseLimit, clock);
        }
        catch (TimeoutException)
        {
            // The server is unresponsive. The lease is released when the server recovers or the session ends.
        }
    }

    /// <summary>
    /// Cancels all pending acquisitions and closes every session, which frees all leases. Completes in bounded time.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
            _closed = true;
        await Task.WhenAll(_keepers.Values.Select(k => k.DisposeAsync().AsTask()));
    }

    private (HeldSeats Held, HeldSeat Seat)? Find(Term term)
    {
        lock (_gate)
        {
            foreach (var keeper in _keepers.Values)
            {
                if (keeper.Held.Of(term) is { } seat)
                    return (keeper.Held, seat);
            }
        }

        return null;
    }
}
