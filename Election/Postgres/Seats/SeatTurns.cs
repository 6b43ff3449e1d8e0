using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Performs a session's work in each iteration of the keeper's loop: it renews, releases and acquires leases, and
/// publishes updates.
/// </summary>
internal sealed class SeatTurns(SeatLines lines, HeldSeats held, SeatOutbox outbox, PostgresErrors errors, TimeProvider clock)
{
    /// <summary>
    /// The maximum number of leases that one statement acquires, which limits how long renewals are delayed.
    /// </summary>
    public const int AtOnce = 512;

    /// <summary>The number of consecutive failed releases after which the session is abandoned.</summary>
    private const int MostFailures = 20;

    private int _failures;

    /// <summary>The timestamp at which there is next work to do.</summary>
    public long NextAt => Math.Min(lines.NextAt, Math.Min(held.NextAt(), outbox.NextAt));

    /// <summary>Runs the work that is due. Throws if the session must be abandoned.</summary>
    public async Task TurnAsync(ISeatSession session)
    {
        if (held.NextBeat() is var (asked, lease))
            await BeatAsync(session, asked, lease);
        if (held.NextEnded() is { Count: > 0 } ended)
            await GiveBackAsync(session, ended);
        var due = lines.Due(AtOnce);
        if (due.Count > 0)
            await TakeAsync(session, due);
        if (due.Count < AtOnce && outbox.NextAt <= clock.GetTimestamp())
            await outbox.TellAsync(session);
    }

    /// <summary>Fails the first candidate of each due queue after a session could not be opened.</summary>
    public void Fail(Exception exception)
    {
        lines.Due(int.MaxValue).ForEach(line => lines.Fail(line, errors.ForPeople(exception)));
        outbox.Postpone();
    }

    private async Task BeatAsync(ISeatSession session, TaskCompletionSource<RenewAnswer> asked, TimeSpan lease)
    {
        try
        {
            if (!await session.BeatAsync(lease))
                throw new InvalidOperationException("The heartbeat ran on a different server backend, which holds no lease.");
            asked.TrySetResult(RenewAnswer.Renewed);
        }
        catch (Exception exception) when (session.IsOpen && PostgresErrors.AreOfServer(exception))
        {
            // The statement failed but the session is still open, so it is unknown whether the leases were renewed.
            if (asked.TrySetException(errors.Unavailable(exception)))
                _ = asked.Task.Exception;
        }
        finally
        {
            asked.TrySetResult(RenewAnswer.Lost);
        }
    }

    private async Task GiveBackAsync(ISeatSession session, List<HeldSeat> ended)
    {
        var isLast = held.IsEmpty;
        try
        {
            // After a very short term, the leader is still registered as a waiter, and other candidates would yield to
            // it.
            if (outbox.IsOfWaiters)
                await outbox.TellAsync(session);
            await session.GiveBackAsync(ended, isLast);
            _failures = 0;
        }
        catch (Exception exception)
        {
            held.GiveBackAgain(ended);
            // The release is retried only to preserve the session's other terms. Abandoning the session also frees
            // these leases.
            if (exception is not NpgsqlException || !session.IsOpen || isLast || ++_failures % MostFailures == 0)
                throw;
            await Task.Delay(SeatKeeper.Pause, clock);
            return;
        }

        ended.ForEach(lines.Free);
    }

    private async Task TakeAsync(ISeatSession session, List<SeatLine> due)
    {
        var wishes = due.ConvertAll(line => line.Wish);
        // The trust window starts here, because the server keeps the session for at least one lease duration from now.
        var anchor = clock.GetTimestamp();
        TakeAnswer[] answers;
        try
        {
            answers = await session.TakeAsync(wishes);
        }
        catch (Exception exception) when (session.IsOpen && exception is PostgresException or StoreUnavailableException)
        {
            // A session-level lock outlives the statement that acquired it, even if that statement failed.
            await session.GiveBackAsync(due.ConvertAll(line => new HeldSeat(line.First, 0, 0)), isLast: false);
            due.ForEach(line => lines.Refuse(line, new TakeAnswer.Busy()));
            due.FindAll(line => line.IsStuck || !PostgresErrors.IsTransient(exception)).ForEach(line => lines.Fail(line, errors.ForPeople(exception)));
            return;
        }

        for (var i = 0; i < due.Count; i++)
        {
            if (answers[i] is TakeAnswer.Taken taken)
                lines.Grant(due[i], taken, anchor);
            else
                Refuse(due[i], answers[i]);
        }
    }

    private void Refuse(SeatLine line, TakeAnswer answer)
    {
        lines.Refuse(line, answer);
        if (line.IsStuck)
            lines.Fail(line, errors.Unfit($"another session holds the row lock or the advisory lock of election '{line.Election}' but does not lead in this schema; end that transaction or session (pg_locks)"));
    }
}
