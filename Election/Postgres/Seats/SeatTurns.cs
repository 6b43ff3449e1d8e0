using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>What a session does at the server, turn by turn: it renews, gives back, takes and tells.</summary>
internal sealed class SeatTurns(SeatLines lines, HeldSeats held, SeatOutbox outbox, PostgresErrors errors, TimeProvider clock)
{
    /// <summary>How many seats one statement takes: renewals wait for no longer than that.</summary>
    public const int AtOnce = 512;

    /// <summary>How often in a row seats may fail to be given back: a session that cannot do that is given up.</summary>
    private const int MostFailures = 20;

    private int _failures;

    /// <summary>Until when there is nothing to do.</summary>
    public long NextAt => Math.Min(lines.NextAt, Math.Min(held.NextAt(), outbox.NextAt));

    /// <summary>Does what is due; throws when the session is to be given up.</summary>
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

    /// <summary>No session could be opened.</summary>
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
                throw new InvalidOperationException("Another server process answered: one that holds no seat.");
            asked.TrySetResult(RenewAnswer.Renewed);
        }
        catch (Exception exception) when (session.IsOpen && PostgresErrors.AreOfServer(exception))
        {
            // The statement failed and the session lives: nobody knows whether it renewed.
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
            // After a very short term its leader is still on the register, and others would leave the seat to it.
            if (outbox.IsOfWaiters)
                await outbox.TellAsync(session);
            await session.GiveBackAsync(ended, isLast);
            _failures = 0;
        }
        catch (Exception exception)
        {
            held.GiveBackAgain(ended);
            // Repeated only to save the terms of others: to give up the session frees these seats, too.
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
        // Trust is counted from here: the server keeps the session for a lease from now on.
        var anchor = clock.GetTimestamp();
        TakeAnswer[] answers;
        try
        {
            answers = await session.TakeAsync(wishes);
        }
        catch (Exception exception) when (session.IsOpen && exception is PostgresException or StoreUnavailableException)
        {
            // A lock outlives the statement that took it, though the statement failed.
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
            lines.Fail(line, errors.Unfit($"somebody keeps the row or the lock of the election '{line.Election}' and does not lead in this schema; end that transaction or session (pg_locks)"));
    }
}
