using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.History;

/// <summary>
/// Records the history of one term: the transition that started it and the handover note for its successor.
/// </summary>
internal sealed class TermRecorder(
    Leadership leadership,
    ILedger ledger,
    ElectionDurations times,
    TimeProvider clock,
    SemaphoreSlim throttle,
    ILogger logger,
    NodeLabels? labels)
{
    private const int MaxAttempts = 5;

    private readonly TaskCompletionSource<TimeSpan> _firstJobStarted =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _factsRead = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private (DateTimeOffset At, long Timestamp)? _drainStart;
    private bool _ended;

    public Leadership Leadership => leadership;

    /// <inheritdoc cref="TransitionRecorder.Deployment"/>
    public DeploymentName? Deployment { get; init; }

    private TransitionFacts ObservedFacts =>
        new(leadership.Term, leadership.Since, times.LeaseDuration, leadership.Succession, null, null, null);

    public void OnJobsStarted() =>
        _firstJobStarted.TrySetResult(clock.GetElapsedTime(leadership.Succession.LeadingSince));

    /// <summary>
    /// Starts recording the term's history. If <paramref name="awaitsJobs"/> is true, the recorded transition includes
    /// the time until the first job starts.
    /// </summary>
    public void Start(bool awaitsJobs, ElectionThreads threads)
    {
        leadership.Stopping.UnsafeRegister(_ => OnResigning(threads), null);
        leadership.Ended.UnsafeRegister(_ => OnEnded(threads), null);
        // Serialize a handover note now, so that JIT compilation does not delay the real one during a handover.
        _ = CreateNote(LossReason.Resigned, null).ToJson();
        _ = threads.Start(() => RecordAsync(awaitsJobs));
    }

    private async Task RecordAsync(bool awaitsJobs)
    {
        try
        {
            var reading = ReadFactsAsync();
            // During an outage, this node may have missed later terms than the one that it observed.
            var sawFailover =
                leadership.Succession is { FailoverReason: not null, MayBeHandover: false, FollowsOutage: false };
            if (sawFailover && !await HasAnnouncedExitAsync(reading))
                LogFailoverInItsTrace(ObservedFacts.ToTransition());

            var facts = await reading;
            // Only the ledger knows of a failure that this node did not see, such as its own crash before a restart.
            if (!sawFailover && facts.ToTransition() is { IsUnplanned: true } unplanned)
                LogFailoverInItsTrace(unplanned);
            if (!awaitsJobs || !_firstJobStarted.Task.IsCompleted)
                await AppendAsync(facts);
            if (!awaitsJobs)
                return;
            var firstJob = await _firstJobStarted.Task;
            // The previous leader's handover note may have arrived while the jobs were starting.
            if (facts.Succession.Previous is { } previous &&
                (facts.HandoverNote?.Term != previous.Term || facts.HandoverNote.DrainMs is null))
                facts = facts with { HandoverNote = await ReadNoteAsync() };
            await AppendAsync(facts with { FirstJob = firstJob });
        }
        catch (StaleTermException)
        {
            // A newer term has written to the ledger, so this term is over. The next leader records what it observed.
        }
        catch (OperationCanceledException) when (leadership.Ended.IsCancellationRequested)
        {
            // The term ended before its first job started or before the store responded.
        }
        catch (Exception exception)
        {
            ElectionLog.HistoryNotWritten(logger, leadership.Term.Election, leadership.Token, exception);
        }
    }

    /// <summary>Whether the previous leader has handed over by exiting. A slow store counts as false.</summary>
    private async Task<bool> HasAnnouncedExitAsync(Task<TransitionFacts> reading)
    {
        await reading.CompletesWithinAsync(times.RetryPeriod, clock);
        if (!reading.IsCompletedSuccessfully)
            return false;

        var note = (await reading).HandoverNote;
        return note is { Exits: true } && note.Term == leadership.Succession.Previous?.Term;
    }

    private void LogFailoverInItsTrace(Transition transition)
    {
        if (leadership.TakeoverContext is { } traced)
            ExecutionContext.Run(traced, _ => LogFailover(transition), null);
        else
            LogFailover(transition);
    }

    private void LogFailover(Transition transition)
    {
        // The ledger has no incarnations, so only a leader that this node has observed can be labeled.
        var before = leadership.Succession.Previous is { } observed && observed.Term == transition.PreviousTerm
            ? labels?.Of(observed)
            : null;
        ElectionLog.TookOver(
            logger,
            before ?? transition.PreviousNode!,
            TermEndText.ForLog(transition),
            labels?.Own ?? leadership.Term.Candidate.NodeId,
            leadership.Term.Election,
            leadership.Token,
            GapText.ForLog(transition));
    }

    private async Task<TransitionFacts> ReadFactsAsync()
    {
        using var whenRead = new Undo(_factsRead.SetResult);
        var note = await ReadNoteAsync();
        // Reading the whole history on every takeover is expensive, and unnecessary if this node observed the previous
        // leader.
        var logged = leadership.Succession.Previous is null
            ? (await CallWithRetryAsync(t => ledger.ReadLogAsync(leadership.Term.Election, Transition.Log, t)))
                .Select(Transition.FromJson)
                .OfType<Transition>()
                .LastOrDefault()
            : null;
        return ObservedFacts with { HandoverNote = note, LastRecorded = logged };
    }

    private async Task<HandoverNote?> ReadNoteAsync() =>
        HandoverNote.Newest(
            await CallWithRetryAsync(t => ledger.ReadAsync(leadership.Term.Election, HandoverNote.Key, t)));

    private Task<bool> AppendAsync(TransitionFacts facts) => CallWithRetryAsync(async t =>
    {
        var transition = facts.ToTransition() with { Deployment = Deployment?.ToText() };
        await ledger.AppendAsync(leadership.Term, Transition.Log, transition.ToJson(), Transition.Kept, t);
        return true;
    });

    /// <summary>
    /// Calls the store with retries while the term lasts. A lost response can duplicate a history entry, which readers
    /// tolerate.
    /// </summary>
    private async Task<T> CallWithRetryAsync<T>(Func<CancellationToken, ValueTask<T>> operation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await CallOnceAsync(operation, leadership.Ended);
            }
            catch (Exception exception)
                when (exception is not StaleTermException && attempt < MaxAttempts &&
                    !leadership.Ended.IsCancellationRequested)
            {
                await Task.Delay(times.RetryPeriod, clock, leadership.Ended);
            }
        }
    }

    private async Task<T> CallOnceAsync<T>(
        Func<CancellationToken, ValueTask<T>> operation, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(times.LeaseDuration, clock);
        using var call = leadership.Isolate(cancellationToken);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, call.Token);
        await throttle.WaitAsync(linked.Token);
        try
        {
            // The outer timeout protects against a store that ignores its cancellation token.
            return await operation(linked.Token).WithTimeout(times.LeaseDuration, clock, call.Token);
        }
        finally
        {
            throttle.Release();
        }
    }

    /// <summary>
    /// Writes the term's first handover note on another thread, so that the synchronous part of the store call does not
    /// delay other cancellation callbacks.
    /// </summary>
    private void OnResigning(ElectionThreads threads)
    {
        lock (_gate)
        {
            // If the term has already ended, possibly on another thread, only the final handover note is needed.
            if (_ended || leadership.EndedBecause is not null)
                return;
            _drainStart = (clock.GetUtcNow(), clock.GetTimestamp());
            _ = threads.Start(() => WriteNoteAsync(HandoverNote.Key, leadership.StopReason, null));
        }
    }

    private void OnEnded(ElectionThreads threads)
    {
        _firstJobStarted.TrySetCanceled();
        lock (_gate)
        {
            _ended = true;
            double? drained = _drainStart is { } drainStart
                ? clock.GetElapsedTime(drainStart.Timestamp).TotalMilliseconds
                : null;
            _ = threads.Start(async () =>
            {
                using var whenWritten = new Undo(leadership.OnEndRecorded);
                await WriteNoteAsync(HandoverNote.EndKey, leadership.EndedBecause, drained);
            });
        }
    }

    private HandoverNote CreateNote(LossReason? reason, double? drained) => new(
        leadership.Token,
        leadership.Term.Candidate.NodeId,
        (reason ?? LossReason.Lost).ToString().ToLowerInvariant(),
        _drainStart?.At ?? leadership.EndedAt ?? clock.GetUtcNow(),
        drained)
    {
        Exits = leadership.EndsWithProcess,
    };

    private async Task WriteNoteAsync(string key, LossReason? reason, double? drained)
    {
        var note = CreateNote(reason, drained);
        // The note replaces the predecessor's, which a very short term may still be reading. Its end cancels that read.
        await _factsRead.Task;
        // A leader whose trust window expired has usually lost its store connection, but no other node knows exactly
        // when it stepped down, so it retries writing the handover note.
        for (var attemptsLeft = reason == LossReason.Expired ? MaxAttempts : 1; attemptsLeft > 0; attemptsLeft--)
        {
            try
            {
                await CallOnceAsync(
                    async t =>
                    {
                        await ledger.WriteAsync(leadership.Term, key, note.ToJson(), t);
                        return true;
                    },
                    CancellationToken.None);
                return;
            }
            catch (StaleTermException)
            {
                // The next leader has already written to the ledger, and records its own observation of how this term
                // ended.
                return;
            }
            catch (Exception exception)
            {
                // The store is unavailable, or was disposed during shutdown.
                if (attemptsLeft == 1)
                    ElectionLog.NoteNotWritten(logger, leadership.Term.Election, leadership.Token, exception);
                else
                    await Task.Delay(times.RetryPeriod, clock);
            }
        }
    }
}
