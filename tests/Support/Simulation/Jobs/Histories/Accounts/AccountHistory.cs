using AspireElection.Jobs;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Jobs.Audit;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Histories.Accounts;

/// <summary>
/// Changes the inputs of one cron job for days, and lets the <see cref="Auditor"/> check it after each step. In the
/// end, everything owed must succeed, and an operator retries what is listed.
/// </summary>
internal sealed class AccountHistory
{
    private readonly SimulatedWorld _world = new();
    private readonly AccountPlan _plan;
    private readonly SeededRandom _random;
    private readonly AuditTrail _trail;
    private readonly BillingJob _job;
    private readonly BillingCluster _cluster;
    private readonly TenantChanges _tenants;
    private bool _isPaused;

    private AccountHistory(ulong seed)
    {
        _plan = new(seed);
        _random = new SeededRandom(seed).Fork(701);
        _world.Clock.WallOffset = _plan.Start - _world.Clock.GetUtcNow();
        _trail = new("bill", _plan.IsPartitioned, BillingCluster.SettlingTime, _world.Clock.GetUtcNow);
        var isCatchUp = _plan.Density == Density.CatchUp;
        // This is less than the margin of a lease, so no deadline is missed.
        _world.Clock.CoarseDelay = isCatchUp ? TimeSpan.Zero : BillingCluster.LeaseDuration / 12;
        _job = new(_trail, _world.Clock, _random.Fork(1))
        {
            FailureRate = isCatchUp ? 0.35 : _random.Pick(0, 0.3),
            SkipRate = _random.Pick(0, 0, 0, 0.2),
            MaxSeconds = isCatchUp ? 0.5 : 50,
        };
        _cluster = new(_world, _trail, _job, _plan.DrawFirstBuild());
        _tenants = new(_cluster.Tenants, _plan, _trail, _random.Fork(2));
    }

    private JobBuild Build => _cluster.Build;

    /// <summary>Throws if the auditor finds a violation.</summary>
    public static void Run(ulong seed)
    {
        var history = new AccountHistory(seed);
        history._world.RunHosts(history.RunAsync, TimeSpan.FromDays(60));
    }

    private async Task RunAsync()
    {
        try
        {
            _tenants.AddFirst();
            await _cluster.StartAsync(_plan.Replicas);
            await _world.DelayAsync(BillingCluster.SettlingTime);
            var count = _random.Next(5, 14);
            var middle = _random.Next(1, count);
            for (var index = 0; index < count; index++)
            {
                await WaitAsync();
                await AuditAsync();
                await (index == middle ? RunMainStepAsync() : RunAsync(DrawStep()));
            }

            await FinishAsync();
        }
        finally
        {
            await _cluster.DisposeAsync();
        }
    }

    private Step DrawStep() => _plan.Steps[_random.Next(_plan.Steps.Count)];

    private Task RunMainStepAsync() => _plan.Density switch
    {
        Density.DenseThenDaily => DeployAsync(WithExpression(_plan.DrawExpression(isDaily: true))),
        Density.CatchUp => RunOutageAsync(() => _world.DelayAsync(TimeSpan.FromHours(6))),
        _ => RunAsync(DrawStep()),
    };

    private async Task RunAsync(Step step)
    {
        switch (step)
        {
            case Step.EditTime or Step.EditZone or Step.ToggleOption or Step.ToggleEnabled or Step.Import:
                await DeployAsync(Edit(step));
                break;
            case Step.TogglePause:
                await SetPausedAsync(!_isPaused);
                break;
            case Step.TogglePartner:
                _job.IsPartnerDown = !_job.IsPartnerDown;
                _trail.Note(_job.IsPartnerDown ? "every attempt fails" : "attempts can succeed");
                break;
            case Step.Restart:
                await _cluster.RestartAsync(_random, crashes: _random.NextBool(0.5));
                break;
            case Step.Outage:
                await RunOutageAsync(() => ChangeMeanwhileAsync(editsBuild: true));
                break;
            case Step.StoreOutage:
                await _cluster.CutOffStoreAsync(() => ChangeMeanwhileAsync(editsBuild: false));
                break;
            case Step.Operate:
                await RetryOrDismissAsync();
                break;
            case Step.RunNow:
                await RunNowAsync();
                break;
            case Step.ToggleSource:
                _cluster.SetSourceDown(!_cluster.IsSourceDown);
                break;
            default:
                _tenants.Apply(step);
                break;
        }
    }

    private JobBuild WithExpression(string expression) =>
        Build with { Schedule = Build.Schedule with { Expression = expression } };

    private JobBuild Edit(Step step)
    {
        if (step == Step.Import)
            AddImport();

        return step switch
        {
            Step.EditTime => WithExpression(_plan.DrawExpression(Build.Schedule.IsAtMostDaily)),
            Step.EditZone => Build with { Schedule = Build.Schedule with { Zone = _plan.DrawZone() } },
            Step.ToggleOption => Build with { Owes = !Build.Owes },
            Step.ToggleEnabled => Build with { IsEnabled = !Build.IsEnabled },
            _ => Build,
        };
    }

    private void AddImport() => _cluster.AddImport(_plan.Scale * _random.Between(0.05, 1.2));

    private Task DeployAsync(JobBuild build)
    {
        _cluster.Build = build;
        return _random.NextBool(0.7)
            ? _cluster.RollAsync(TimeSpan.FromSeconds(_random.Pick(0.5, 30, 120)))
            : RunOutageAsync(() => _world.DelayAsync(TimeSpan.FromSeconds(30)));
    }

    private async Task RunOutageAsync(Func<Task> meanwhile)
    {
        await _cluster.StopAllAsync(crashes: _random.NextBool(0.3));
        await meanwhile();
        if (_plan.Steps.Contains(Step.Import) && _random.NextBool(0.5))
            AddImport();

        await _cluster.StartAsync(_plan.Replicas);
    }

    private async Task ChangeMeanwhileAsync(bool editsBuild)
    {
        for (var changes = _random.Next(3); changes >= 0; changes--)
        {
            await _world.DelayAsync(_plan.Scale * _random.Between(0.01, editsBuild ? 1.2 : 0.4));
            var step = DrawStep();
            if (changes > 0 && step > Step.ToggleSource)
                _tenants.Apply(step);
            else if (changes > 0 && editsBuild)
                _cluster.Build = Edit(step);
        }
    }

    /// <summary>Waits for a short or a long time, or until just before or after the job's next occurrence.</summary>
    private Task WaitAsync()
    {
        var now = _trail.Now;
        var next = Build.Schedule.ListOccurrences(now.AddMinutes(2), Period.Never).First();
        return _world.DelayAsync(_random.Next(6) switch
        {
            0 => TimeSpan.FromSeconds(_random.Between(1.0, 600)),
            1 => next - now + TimeSpan.FromSeconds(_random.Between(-100.0, 100)),
            2 => next - now + TimeSpan.FromMinutes(_random.Between(10.0, 50)),
            _ => _plan.Scale * _random.Between(0.05, 0.8),
        });
    }

    private async Task SetPausedAsync(bool isPaused)
    {
        _isPaused = isPaused;
        _trail.Note(isPaused ? "OPERATOR pauses" : "OPERATOR resumes");
        _trail.SetPaused(isPaused);
        await (isPaused ? _cluster.Election.PauseJobAsync(_trail.Job) : _cluster.Election.ResumeJobAsync(_trail.Job));
    }

    private async Task RetryOrDismissAsync()
    {
        var listed = await _cluster.Election.GetUnfinishedRunsAsync(_trail.Job)
            .Where(run => run is { IsOwed: false, SpanStart: null }).ToListAsync();
        if (listed.Count == 0 || !Build.IsEnabled)
            return;

        var run = listed[_random.Next(listed.Count)];
        var filter = new RunFilter { Key = run.Key, From = run.ScheduledTime, Through = run.ScheduledTime };
        var kind = _random.Pick(CommandKind.Retry, CommandKind.Dismiss);
        var count = kind == CommandKind.Retry
            ? await _cluster.Election.RetryUnfinishedRunsAsync(_trail.Job, filter)
            : await _cluster.Election.DismissUnfinishedRunsAsync(_trail.Job, filter);
        if (count > 0)
            _trail.OnCommand(kind, run.Key, run.ScheduledTime);
    }

    private async Task RunNowAsync()
    {
        if (!Build.IsEnabled || _cluster.IsSourceDown)
            return;

        _trail.OnCommand(CommandKind.RunNow);
        try
        {
            await _cluster.Election.RunJobAsync(_trail.Job);
        }
        catch (InvalidOperationException refusal)
        {
            _trail.Note($"the command is refused: {refusal.Message}");
        }
    }

    private async Task FinishAsync()
    {
        await WaitAsync();
        await AuditAsync();
        _trail.Note("all failures, pauses and unknown zones end");
        _job.IsPartnerDown = false;
        _tenants.ReleaseAll();
        if (_cluster.IsSourceDown)
            _cluster.SetSourceDown(false);
        if (!Build.IsEnabled)
            await DeployAsync(Build with { IsEnabled = true });
        if (_isPaused)
            await SetPausedAsync(false);

        var end = _trail.Now;
        await UntilIdleAsync();
        await AuditAsync(caughtUpThrough: end);
        _trail.OnCommand(CommandKind.Retry);
        await _cluster.Election.RetryUnfinishedRunsAsync(_trail.Job, RunFilter.All);
        await UntilIdleAsync();
        await AuditAsync(caughtUpThrough: end);
    }

    /// <summary>Waits until no earlier occurrence has had an attempt for longer than the longest backoff.</summary>
    private async Task UntilIdleAsync()
    {
        var start = _trail.Now;
        DateTimeOffset since;
        do
        {
            since = _trail.Now;
            await _world.DelayAsync(BillingCluster.SettlingTime * 2);
        }
        while (_trail.Now < start.AddDays(2) && (!_trail.IsUndisturbed(since, _trail.Now) ||
            _trail.Attempts.Exists(attempt => attempt.End > since && attempt.Occurrence < since)));
    }

    private async Task AuditAsync(DateTimeOffset? caughtUpThrough = null)
    {
        // A reader may show stale records while no node can apply a change.
        if (caughtUpThrough is null && !_trail.IsUndisturbed(_trail.Now - BillingCluster.SettlingTime, _trail.Now))
            return;

        var reading = await JobReading.ReadAsync(_cluster.Election, _trail);
        if (Auditor.Audit(_trail, reading, caughtUpThrough) is { } findings)
            Assert.Fail($"{findings}{Environment.NewLine}in a {_plan}");
    }
}
