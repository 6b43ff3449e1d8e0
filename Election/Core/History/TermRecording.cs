using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.History;

/// <summary>
/// Records the history of one term: the transition that started it and the handover note for its successor.
/// </summary>
internal sealed class TermRecording(
    Leadership held, ILedger ledger, LeadershipTimes times, TimeProvider clock, SemaphoreSlim turns, ILogger logger)
{
    private const int Attempts = 5;

    private readonly TaskCompletionSource<TimeSpan> _jobs = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private (DateTimeOffset At, long Timestamp)? _told;
    private bool _ended;

    public Leadership Held => held;

    public void JobsBegin() => _jobs.TrySetResult(clock.GetElapsedTime(held.Succession.LeadsAt));

    /// <summary>
    /// Starts recording. If <paramref name="awaitsJobs"/> is true, the transition includes the time until the first job
    /// starts.
    /// </summary>
    public void Start(bool awaitsJobs, ElectionThreads threads)
    {
        held.Resigning.UnsafeRegister(_ => Told(threads), null);
        held.Lost.UnsafeRegister(_ => Ended(threads), null);
        // Serialize a note now so that JIT compilation does not delay the real one during a handover.
        _ = NoteFor(LossReason.Resigned, null).ToJson();
        _ = threads.Start(() => RecordAsync(awaitsJobs));
    }

    private async Task RecordAsync(bool awaitsJobs)
    {
        try
        {
            var facts = await ReadFactsAsync();
            if (facts.ToTransition() is { IsUnplanned: true } unplanned)
                LogFailover(unplanned);
            if (!awaitsJobs || !_jobs.Task.IsCompleted)
                await AppendAsync(facts);
            if (!awaitsJobs)
                return;
            var firstJob = await _jobs.Task;
            // The previous leader's note may have arrived while the jobs were starting.
            if (facts.Seen.Previous is { } previous && (facts.HandOverNote?.Term != previous.Term || facts.HandOverNote.DrainMs is null))
                facts = facts with { HandOverNote = await ReadNoteAsync() };
            await AppendAsync(facts with { FirstJob = firstJob });
        }
        catch (StaleTermException)
        {
            // A newer term has written, so this term is over. Its successor records what it observed.
        }
        catch (OperationCanceledException) when (held.Lost.IsCancellationRequested)
        {
            // The term ended before its first job started or before the store responded.
        }
        catch (Exception exception)
        {
            ElectionLog.HistoryNotWritten(logger, held.Term.Election, held.Token, exception);
        }
    }

    private void LogFailover(Transition transition)
    {
        // The end of a session does not show whether the leader crashed or had been frozen, so the gap is measured from
        // the end of the session.
        var (ending, gap) = held.Succession.SinceSessionEnded is { Ticks: > 0 } since
            ? ("lost its database session", FormattableString.Invariant($"{since.TotalSeconds:0.00} s after that"))
            : (transition.EndingInWords, transition.GapInWords);
        ElectionLog.TookOver(logger, transition.PreviousNode!, ending, held.Term.Candidate.NodeId, held.Term.Election, held.Token, gap);
    }

    private async Task<TransitionFacts> ReadFactsAsync()
    {
        var note = await ReadNoteAsync();
        // Reading the whole history on every takeover is expensive, and unnecessary if this node observed the previous
        // leader.
        var logged = held.Succession.Previous is null
            ? (await AskAsync(t => ledger.ReadLogAsync(held.Term.Election, Transition.Log, t))).Select(Transition.FromJson).OfType<Transition>().LastOrDefault()
            : null;
        return new TransitionFacts(held.Term, held.Since, times.Lease, held.Succession, note, logged, null);
    }

    private async Task<HandOverNote?> ReadNoteAsync() =>
        HandOverNote.Newest(await AskAsync(t => ledger.ReadAsync(held.Term.Election, HandOverNote.Key, t)));

    private Task<bool> AppendAsync(TransitionFacts facts) => AskAsync(async t =>
    {
        await ledger.AppendAsync(held.Term, Transition.Log, facts.ToTransition().ToJson(), Transition.Kept, t);
        return true;
    });

    /// <summary>
    /// Calls the store with retries while the term lasts. A lost response can duplicate an entry, which readers
    /// tolerate.
    /// </summary>
    private async Task<T> AskAsync<T>(Func<CancellationToken, ValueTask<T>> ask)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await AskOnceAsync(ask, held.Lost);
            }
            catch (Exception exception) when (exception is not StaleTermException && attempt < Attempts && !held.Lost.IsCancellationRequested)
            {
                await Task.Delay(times.RetryPeriod, clock, held.Lost);
            }
        }
    }

    private async Task<T> AskOnceAsync<T>(Func<CancellationToken, ValueTask<T>> ask, CancellationToken over)
    {
        using var limit = new CancellationTokenSource(times.Lease, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, over);
        await turns.WaitAsync(either.Token);
        try
        {
            // The outer timeout protects against a store that ignores its cancellation token.
            return await ask(either.Token).Within(times.Lease, clock, over);
        }
        finally
        {
            turns.Release();
        }
    }

    /// <summary>
    /// Writes the first note on another thread, so that the synchronous part of the store call does not delay other
    /// cancellation callbacks.
    /// </summary>
    private void Told(ElectionThreads threads)
    {
        lock (_gate)
        {
            // If the term has already ended, possibly on another thread, the final note covers everything.
            if (_ended || held.EndedBecause is not null)
                return;
            _told = (clock.GetUtcNow(), clock.GetTimestamp());
            _ = threads.Start(() => SayAsync(HandOverNote.Key, held.ToldToStopBecause, null));
        }
    }

    private void Ended(ElectionThreads threads)
    {
        _jobs.TrySetCanceled();
        lock (_gate)
        {
            _ended = true;
            double? drained = _told is { } told ? clock.GetElapsedTime(told.Timestamp).TotalMilliseconds : null;
            _ = threads.Start(() => SayAsync(HandOverNote.EndKey, held.EndedBecause, drained));
        }
    }

    private HandOverNote NoteFor(LossReason? reason, double? drained) => new(
        held.Token, held.Term.Candidate.NodeId, (reason ?? LossReason.Lost).ToString().ToLowerInvariant(), _told?.At ?? held.EndedAt ?? clock.GetUtcNow(), drained);

    private async Task SayAsync(string key, LossReason? reason, double? drained)
    {
        var said = NoteFor(reason, drained);
        // A leader whose trust window expired has usually lost its store connection, but only it knows exactly when it
        // stepped down, so it retries.
        for (var left = reason == LossReason.Expired ? Attempts : 1; left > 0; left--)
        {
            try
            {
                await AskOnceAsync(
                    async t =>
                    {
                        await ledger.WriteAsync(held.Term, key, said.ToJson(), t);
                        return true;
                    },
                    CancellationToken.None);
                return;
            }
            catch (StaleTermException)
            {
                // The next term has already written and recorded its own observation.
                return;
            }
            catch (Exception exception)
            {
                // The store is unavailable, or was disposed during shutdown.
                if (left == 1)
                    ElectionLog.NoteNotWritten(logger, held.Term.Election, held.Token, exception);
                else
                    await Task.Delay(times.RetryPeriod, clock);
            }
        }
    }
}
