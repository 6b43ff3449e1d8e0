using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>A lease session on a real PostgreSQL server, opened by <see cref="SeatServer"/>.</summary>
internal sealed class SeatSession(
    DedicatedSession session, PostgresSchema schema, PooledStatements pool, int backend, int presence, long holderKey, TimeSpan bearsSilence) : ISeatSession
{
    // If a pooler was switched to transaction mode, another client's backend may run this, and must stay unchanged.
    private const string Beat = "SELECT pg_backend_pid(), CASE WHEN pg_backend_pid() = $2 THEN set_config('idle_session_timeout', $1, false) END";

    private readonly CancellationTokenSource _abort = new();
    private readonly NpgsqlConnection _connection = session.Connection;
    private readonly OldLockTurn _oldTurn = new(session.Connection);

    public required TakeStatement Take { get; init; }

    public required GiveBackStatement GiveBack { get; init; }

    public required WaitStatement Wait { get; init; }

    public bool IsOpen => session.IsOpen && !_abort.IsCancellationRequested;

    public Task<TakeAnswer[]> TakeAsync(IReadOnlyList<Wish> wishes) => session.QueryAsync(async () =>
    {
        TakeAnswer[] answers = [];
        try
        {
            answers = await Take.RunAsync(wishes, holderKey, bearsSilence, _abort.Token);
            if (answers is { Length: SeatTurns.AtOnce } and [.., TakeAnswer.Taken])
                pool.MakeWay();
            return answers;
        }
        catch (PostgresException exception) when (exception.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            // Re-create the tables for the next attempt.
            await schema.EnsureAsync(_connection, _abort.Token);
            throw;
        }
        finally
        {
            if (IsOpen)
                await _oldTurn.EndAsync(holdsSeat: answers.Any(answer => answer is TakeAnswer.Taken), _abort.Token);
        }
    });

    public Task GiveBackAsync(IReadOnlyList<HeldSeat> seats, bool isLast) => session.RunAsync(async () =>
    {
        await GiveBack.RunAsync(seats, holderKey, isLast, _abort.Token);
        if (isLast)
            holderKey++;
    });

    public Task TellAsync(IReadOnlyList<WaiterChange> waiters, IReadOnlyList<string> elections) => session.RunAsync(async () =>
    {
        if (elections.Count > 0)
            await ListeningSession.TellAsync(_connection, ListeningSession.Tell, elections, _abort.Token);
        if (waiters.Count > 0)
            await _connection.RunAsync([WaiterRegister.Change(waiters, presence)], _abort.Token);
    });

    public Task<bool> BeatAsync(TimeSpan lease) => session.QueryAsync(async () =>
    {
        var beat = Sql.Of(Beat, Sql.Milliseconds(lease), backend);
        await using var batch = _connection.Batch(lease == bearsSilence ? [beat] : [beat, SessionSettings.BearingSilence(lease)]);
        batch.Timeout = Sql.Seconds(lease);
        var answered = (int)(await batch.ExecuteScalarAsync(_abort.Token))!;
        bearsSilence = lease;
        return answered == backend;
    });

    public async Task<bool> WaitAsync(long holder, IReadOnlyList<Candidacy> waiting)
    {
        // A candidate that left during its reservation never tried to acquire the lease, so the reservation is still
        // held.
        await session.RunAsync(() => _oldTurn.EndAsync(holdsSeat: false, _abort.Token));
        return waiting is [var one] && holder == SeatKey.OfOlder(one.Election)
            ? await session.QueryAsync(() => _oldTurn.WaitAsync(holder, one, _abort.Token), WaitStatement.Longest)
            : await session.QueryAsync(() => Wait.RunAsync(holder, waiting, _abort.Token), Wait.Limit);
    }

    public Task<Exception?> IdleAsync(Wake wake, long until) => session.IdleAsync(wake, until);

    public void Abort() => _ = _abort.CancelAsync();

    public ValueTask DisposeAsync() => session.DisposeAsync();

    /// <summary>
    /// Runs two terms of a private election in a transaction that is rolled back. The first run has to compile, plan
    /// and cache the code and statements, which would otherwise add tens of milliseconds to the failover of a killed
    /// leader.
    /// </summary>
    public async Task RehearseAsync(Candidacy first)
    {
        var rehearsal = new Candidacy($"{SessionSettings.Name} rehearsal {backend}", first.Id, first.LeaseDuration);
        await _connection.RunAsync([new("BEGIN"), new("SET LOCAL idle_in_transaction_session_timeout = '10s'")], _abort.Token);
        for (var pass = 0; pass < 2; pass++)
        {
            await Take.RunAsync([new Wish(rehearsal, 0, string.Empty, 0, 0)], holderKey, bearsSilence, _abort.Token);
            await GiveBack.RunAsync([new HeldSeat(rehearsal, 0, 0)], holderKey, isLast: false, _abort.Token);
        }

        await _connection.RunAsync([new("ROLLBACK")], _abort.Token);
    }
}
