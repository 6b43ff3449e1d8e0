using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// One hosted service during one term: passes its events to its <see cref="ServicePlan"/>, and reports its state. Only
/// the supervisor's loop calls it.
/// </summary>
internal sealed class SupervisedService : ActiveWork
{
    private readonly ServiceJournal _journal;
    private readonly Action? _onChanged;
    private ServicePlan _plan;
    private volatile bool _hasStarted;
    private volatile bool _wasUpdated;
    private volatile FailureStreak _streak = FailureStreak.None;
    private volatile string? _lastError;
    private long _startedAt;
    private long _idleSince;

    // Set while an instance is starting.
    private long? _startingSince;
    private Task<JobResult?>? _run;
    private Task _saving = Task.CompletedTask;

    /// <param name="slot">The slot of a <see cref="ServiceDefinition"/>.</param>
    /// <param name="term">The current term.</param>
    /// <param name="journal">The service's record.</param>
    /// <param name="position">See <see cref="BackoffState.HoldAfterCrash"/>.</param>
    /// <param name="onChanged">Called when an instance has started or ended.</param>
    public SupervisedService(WorkSlot slot, TermContext term, ServiceJournal journal, int position, Action? onChanged)
        : base(slot, term)
    {
        _journal = journal;
        _onChanged = onChanged;
        _idleSince = term.StartedAt;
        var commands = term.ExchangeCommands(Definition, journal.History.Plan.Control);
        _plan = ServicePlan.Restore(journal.History, commands, Definition.Policy, position, Moment.Of(term.Clock));
    }

    public ServiceDefinition Definition => (ServiceDefinition)Slot.Definition;

    public override bool IsRunning => _hasStarted;

    public override bool HasBegun => _wasUpdated && _startingSince is null;

    public override Outcomes Outcomes => new()
    {
        IsDown = Error is not null,
        Error = Error ?? _lastError,
        EarlyFailures = _streak.Durations,
        Uptime = Slot.IsBusy ? Term.Clock.GetElapsedTime(Volatile.Read(ref _startedAt)) : default,
    };

    /// <summary>For how long the service should have been running and has not, or null.</summary>
    public TimeSpan? WaitingFor
    {
        get
        {
            // No backoff ends in a term that is ending.
            var isExcused = Term.IsEnding ? _plan.Control.IsSuspended || _plan.IsExhausted : !_plan.MayStart;
            if (_hasStarted || (_wasUpdated && isExcused))
                return null;

            return _startingSince is { } since && !Term.IsEnding
                ? Term.Election.Clock.GetElapsedTime(since)
                : Term.Clock.GetElapsedTime(Volatile.Read(ref _idleSince));
        }
    }

    public ServiceInstance? Instance { get; private set; }

    /// <summary>Whether the process would end if the current instance were stopped now.</summary>
    public bool EndsProcess => Instance is { } instance && NeedsExit(instance);

    /// <inheritdoc cref="ServicePlan.ChangesAt"/>
    public DueTime? ChangesAt => _plan.ChangesAt;

    /// <summary>Applies what has happened since the last call. Returns a new instance if one is to start.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="isAdmitted">Whether the service may start.</param>
    /// <param name="wake">Set when the new instance has returned or ended.</param>
    public ServiceInstance? Update(Moment now, bool isAdmitted, WakeSignal wake)
    {
        if (_run is { IsCompleted: true })
            OnEnded(_run.GetAwaiter().GetResult(), now);
        // The service is not missing before its backoff or suspension has ended.
        if (!_plan.MayStart)
            Volatile.Write(ref _idleSince, Term.Clock.GetTimestamp());

        var commands = Term.ExchangeCommands(Definition, _plan.Control);
        var hasMissedPause = HasMissedPauseSinceReturn(commands.Pause);
        _plan = _plan.OnCommands(commands, now).OnTime(now);
        if (Slot.TakeRunRequest())
            _plan = _plan.WithoutBackoff();
        ReportCrashes(_plan.Backoff, _plan.HeldUntil, now);
        if (_plan.Control.IsSuspended || hasMissedPause)
        {
            (Error, _streak) = (null, FailureStreak.None);
            Slot.OnStopping();
            _ = Instance?.AdvanceAsync(ServicePhase.Dispose);
        }

        if (Instance is not null || !_plan.MayStart || !isAdmitted)
        {
            Save(now);
            _wasUpdated = true;
            return null;
        }

        _plan = _plan.OnStarted(Definition.Policy, now);
        _journal.Update(_plan.Save() with { EndsProcess = Definition.StartsOncePerProcess == true });
        Instance = new(Definition, Term)
        {
            MayStall = Slot.IsBusy,
            OnChanged = wake.Set,
        };
        _startingSince = Term.Election.Clock.GetTimestamp();
        Volatile.Write(ref _startedAt, Term.Clock.GetTimestamp());
        _wasUpdated = true;
        _run = RunAsync(Instance);
        _run.GetAwaiter().OnCompleted(wake.Set);
        return Instance;
    }

    /// <summary>Waits until the current instance has ended and its result is recorded.</summary>
    public async Task FinishAsync()
    {
        if (_run is not null)
            OnEnded(await _run, Moment.Of(Term.Clock));
        await _saving;
    }

    private async Task<JobResult?> RunAsync(ServiceInstance instance)
    {
        using var phases = new Undo(instance.CompleteAllPhases);
        using var turn = await Slot.EnterAsync(Term);
        if (turn is null)
            return null;
        await _journal.RecordStartAsync(Term.Clock.GetUtcNow());
        // A service gets no span, because all of its work would end up in one trace that lasts for days.
        var result = await ExecuteAsync(null, CreateLogScope(), async () =>
        {
            using var call = Term.Code.Enter($"'{Name}'", CodeKind.Loop, () => OnStoppingHost(instance));
            try
            {
                await instance.RunAsync(error => Report(error is null, error));
                return null;
            }
            finally
            {
                // The exit begins before the call ends, which would let a handover release the lease.
                ExitIfNeeded(instance);
            }
        });
        Report(false, result.Outcome == RunOutcome.Stopped ? null : result.Text ?? Error);
        return result;
    }

    /// <summary>
    /// A pause and a resume restart a service whose loop has ended, even if both were stored between two reads.
    /// </summary>
    private bool HasMissedPauseSinceReturn(PauseCommand? latest) =>
        Instance?.ReturnedAt is { } returnedAt && latest is not null &&
        latest.ListBetween(_plan.Control.Pause).Any(missed => missed.IsPaused && missed.At >= returnedAt);

    /// <summary>
    /// A missing declaration counts as true, except on a store inside the process. That is for tests and development,
    /// which an exit would only disrupt.
    /// </summary>
    private bool NeedsExit(ServiceInstance instance) =>
        Definition.StartsOncePerProcess ?? (instance.LacksDeclaration && !Term.Election.Lifetime.IsStoreInProcess);

    private void ExitIfNeeded(ServiceInstance instance)
    {
        if (!instance.WasCalled || !NeedsExit(instance))
            return;

        var cause =
            instance.LacksDeclaration ? "does not declare StartsOncePerProcess" : "can start only once per process";
        Term.Election.Lifetime.Exit($"'{Name}'", LogCause, retires: true);

        void LogCause() => ServiceLog.ServiceSpent(Term.Logger, Term.Election.Election, Name, cause);
    }

    /// <summary>
    /// Turns the exit into a failure if the service calls <c>StopApplication</c> because the election has stopped it.
    /// Under the generic host, only a shutdown stops a service, so many make that call in a <c>finally</c> block.
    /// </summary>
    /// <remarks>
    /// The call cannot be ignored, because a service may rely on the exit to end its work. With the exit code 0,
    /// however, a supervisor that restarts only failed processes would lose one replica in each pause, handover or
    /// outage.
    /// </remarks>
    private void OnStoppingHost(ServiceInstance instance)
    {
        if (!instance.IsStopping || Term.Election.Host.Stopping.IsCompleted)
            return;

        Term.Election.Lifetime.MarkExitAsFailure();
        ServiceLog.StoppedApplication(Term.Logger, Term.Context.Main.Election, Name);
    }

    private void Report(bool hasStarted, string? error)
    {
        // Stopping an instance at the end of its term must neither clear a failure nor count as one.
        if (!Term.IsEnding)
        {
            Error = error;
            _startingSince = null;
        }

        Volatile.Write(ref _idleSince, Term.Clock.GetTimestamp());
        _hasStarted = hasStarted;
        _onChanged?.Invoke();
    }

    private void OnEnded(JobResult? result, Moment now)
    {
        (Instance, _run) = (null, null);
        if (result is not { } end)
            return;
        _plan = _plan.OnEnded(end, Definition.Policy, now);
        _lastError = end.Text;
        _streak = _streak.After(end);
        _journal.RecordEnd(end);
        ReportEnd(end.OutcomeName, end);
        if (_plan.IsExhausted)
            JobLog.RetriesExhausted(Term.Logger, Term.Context.Main.Election, Name, _plan.Backoff.Level);
        Save(now);
        _saving = NotifyAsync(_saving, Slot.StartedRuns);

        async Task NotifyAsync(Task saving, int number)
        {
            await saving;
            Slot.NotifyRunRecorded(number, _journal);
        }
    }

    /// <summary>Writes in the background, so that a slow store delays no other service.</summary>
    private void Save(Moment now)
    {
        // A partition records only its failures.
        var returnedAt = Term.Partition is null ? Instance?.ReturnedAt : null;
        _journal.Update(_plan.Save() with { ReturnedAt = returnedAt, EndsProcess = EndsProcess });
        if (_journal.SaveAsync(now.ToTimestamp(_plan.RestartAt, Term.Clock)) is { IsCompleted: false } saving)
            _saving = _saving.IsCompleted ? saving : Task.WhenAll(_saving, saving);
    }
}
