using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// One hosted service during one term: passes its events to its <see cref="ServicePlan"/>, and reports its state. Only
/// the supervisor's loop calls it.
/// </summary>
internal sealed class SupervisedService
{
    private readonly Worker _worker;
    private readonly WorkTerm _term;
    private readonly JobJournal _journal;
    private readonly Action? _onChanged;
    private ServicePlan _plan;
    private Task<JobResult?>? _run;
    private Task _saving = Task.CompletedTask;

    /// <param name="worker">The worker of a <see cref="ServiceDefinition"/>.</param>
    /// <param name="term">The current term.</param>
    /// <param name="journal">The service's record.</param>
    /// <param name="position">See <see cref="RetryState.HoldAfterCrash"/>.</param>
    /// <param name="onChanged">Called when an instance has started or ended.</param>
    public SupervisedService(Worker worker, WorkTerm term, JobJournal journal, int position, Action? onChanged)
    {
        (_worker, _term, _journal, _onChanged) = (worker, term, journal, onChanged);
        var commands = term.ExchangeCommands(Definition, journal.History.Plan.Control);
        _plan = ServicePlan.Restore(journal.History, commands, Definition.Retry, position, Moment.Of(term.Clock));
    }

    public ServiceDefinition Definition => (ServiceDefinition)_worker.Definition;

    public string Name => Definition.Name;

    public ServiceInstance? Instance { get; private set; }

    /// <inheritdoc cref="ServicePlan.ChangesAt"/>
    public DueTime? ChangesAt => _plan.ChangesAt;

    /// <summary>Applies what has happened since the last call. Returns a new instance if one is to start.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="isAdmitted">Whether the service may start.</param>
    /// <param name="wake">Set when the new instance has ended.</param>
    public ServiceInstance? Update(Moment now, bool isAdmitted, WakeSignal wake)
    {
        if (_run is { IsCompleted: true })
            OnEnded(_run.GetAwaiter().GetResult(), now);
        _plan = _plan.OnCommands(_term.ExchangeCommands(Definition, _plan.Control), now).OnTime(now);
        if (_worker.TakeRunRequest())
            _plan = _plan.WithoutBackoff();
        _worker.ReportCrashes(_term, _plan.Retry, _plan.HeldUntil, now);
        if (_plan.Control.IsSuspended)
        {
            _worker.Error = null;
            _ = Instance?.AdvanceAsync(ServicePhase.Dispose);
        }

        if (Instance is not null || !_plan.MayStart || !isAdmitted)
        {
            Save(now);
            return null;
        }

        _plan = _plan.OnStarted(Definition.Retry, now);
        _journal.Update(_plan.Save());
        Instance = new(Definition, _term) { MayStall = Definition.RestartsAfterReturn || _worker.IsBusy };
        _worker.StartingSince = Definition.RestartsAfterReturn ? null : _term.Election.Clock.GetTimestamp();
        _run = RunAsync(Instance);
        _run.GetAwaiter().OnCompleted(wake.Set);
        return Instance;
    }

    /// <summary>Waits until the current instance has ended and its result is recorded.</summary>
    public async Task FinishAsync()
    {
        if (_run is not null)
            OnEnded(await _run, Moment.Of(_term.Clock));
        await _saving;
    }

    private async Task<JobResult?> RunAsync(ServiceInstance instance)
    {
        using var phases = new Undo(instance.CompleteAllPhases);
        using var turn = await _worker.EnterAsync(_term);
        if (turn is null)
            return null;
        await _journal.RecordStartAsync(_term.Clock.GetUtcNow());
        // A service gets no span, because all of its work would end up in one trace that lasts for days.
        var result =
            await _worker.ExecuteAsync(_term, null, () => instance.RunAsync(error => Report(error is null, error)));
        Report(false, result.Outcome == RunOutcome.Stopped ? null : result.Text ?? _worker.Error);
        if (instance.WasCalled)
            Definition.OnSpent?.Invoke();
        return result;
    }

    private void Report(bool hasStarted, string? error)
    {
        // An instance that outlives its term must not report on behalf of a later one.
        if (!_term.IsEnding)
            (_worker.Error, _worker.StartingSince) = (error, null);
        _worker.HasStarted = hasStarted;
        _onChanged?.Invoke();
    }

    private void OnEnded(JobResult? result, Moment now)
    {
        (Instance, _run) = (null, null);
        if (result is not { } end)
            return;
        _plan = _plan.OnEnded(end, Definition.Retry, now);
        _journal.RecordEnd(end);
        if (_plan.IsExhausted)
            JobLog.RetriesExhausted(_term.Logger, _term.Context.Main.Election, Name, _plan.Retry.Level);
        Save(now);
        _saving = NotifyAsync(_saving, _worker.StartedRuns);

        async Task NotifyAsync(Task saving, int number)
        {
            await saving;
            _worker.NotifyRunRecorded(number, _journal);
        }
    }

    /// <summary>Writes in the background, so that a slow store delays no other service.</summary>
    private void Save(Moment now)
    {
        _journal.Update(_plan.Save());
        if (_journal.SaveAsync(now.ToTimestamp(_plan.RestartAt, _term.Clock)) is { IsCompleted: false } saving)
            _saving = _saving.IsCompleted ? saving : Task.WhenAll(_saving, saving);
    }
}
