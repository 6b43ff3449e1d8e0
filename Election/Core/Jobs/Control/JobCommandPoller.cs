using System.Diagnostics.CodeAnalysis;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Passes stored commands and reloaded configuration to the jobs of one term.</summary>
/// <param name="context">The context of the main election.</param>
/// <param name="store">The stored commands.</param>
/// <param name="jobClock">The clock by which jobs are due.</param>
/// <param name="stopping">Canceled when the term's work must stop.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle to free.")]
internal sealed class JobCommandPoller(
    ElectionContext context, IJobCommandSource store, TimeProvider jobClock, CancellationToken stopping)
{
    /// <summary>By this many failed reads in a row, the candidate has noticed an outage of the whole store.</summary>
    private const int FailuresBeforeWarning = 4;

    // Reads are serialized, so that an older result is never applied after a newer one.
    private readonly SemaphoreSlim _oneAtATime = new(1);
    private IReadOnlyList<(JobRun Job, JobControl Control)> _jobs = [];
    private Action? _onChanged;
    private int _failures;
    private bool _hasWarned;

    /// <summary>Reads the commands, or returns null if that fails.</summary>
    public async Task<JobCommands?> TryReadAsync()
    {
        // Otherwise the store's client would start a trace for every poll.
        using var untraced = context.Telemetry.StartUntracedWait();
        try
        {
            var commands = await store.ReadAsync(stopping);
            (_failures, _hasWarned) = (0, false);
            return commands;
        }
        catch (Exception exception)
        {
            if (++_failures >= FailuresBeforeWarning && !_hasWarned && context.Health.Error is null &&
                !stopping.IsCancellationRequested)
            {
                _hasWarned = true;
                ControlLog.CommandsUnreadable(
                    context.Logger,
                    context.Election,
                    store.Election,
                    exception is StoreUnavailableException ? exception.Message : exception.GetType().Name);
            }

            return null;
        }
    }

    /// <summary>Passes the commands to the jobs before any of them runs.</summary>
    /// <param name="jobs">The jobs of the term.</param>
    /// <param name="firstRead">A read that started before the job records were read from the main ledger.</param>
    public async Task InitializeAsync(
        IReadOnlyList<(JobRun Job, JobControl Control)> jobs, Task<JobCommands?> firstRead)
    {
        // The main ledger has just been read, so a second failure is specific to the commands, such as a permission
        // that does not cover the side election. The jobs then run by the commands that the last leader recorded.
        var reading = ReadAgainIfFailedAsync();
        var commands = await reading.CompletesWithinAsync(RequestTimeout.Max, context.Clock, stopping)
            ? await reading
            : null;
        _jobs = jobs;
        foreach (var (job, control) in jobs)
        {
            control.Update(Merge(job, control.Latest, commands ?? JobCommands.None, isFirst: true), context.Threads);
            if (control.Latest.IsSuspended)
                Log(job.Name, control.Latest);
        }

        async Task<JobCommands?> ReadAgainIfFailedAsync() => await firstRead ?? await TryReadAsync();
    }

    /// <summary>Polls until the term's work stops.</summary>
    /// <param name="onChanged">Wakes the lanes of the jobs.</param>
    public async Task RunAsync(Action onChanged)
    {
        Volatile.Write(ref _onChanged, onChanged);
        while (true)
        {
            // The rest of the retry period is left for the read, so that a command takes effect within one period.
            await context.Clock.PauseAsync(context.Times.RetryPeriod * 0.75, stopping);
            if (stopping.IsCancellationRequested)
                return;
            await RefreshAsync();
        }
    }

    /// <summary>Reads and passes on the commands immediately. Does nothing until polling has started.</summary>
    public async Task RefreshAsync()
    {
        if (Volatile.Read(ref _onChanged) is not { } onChanged || stopping.IsCancellationRequested)
            return;
        await _oneAtATime.WaitAsync(CancellationToken.None);
        try
        {
            // Reloaded configuration does not wait for a store that is slow.
            Apply(JobCommands.None, onChanged);
            if (await TryReadAsync() is { } commands)
                Apply(commands, onChanged);
        }
        finally
        {
            _oneAtATime.Release();
        }
    }

    private void Apply(JobCommands commands, Action onChanged)
    {
        var hasChanged = false;
        foreach (var (job, control) in _jobs)
        {
            var (previous, latest) = (control.Latest, Merge(job, control.Latest, commands, isFirst: false));
            if (latest == previous)
                continue;
            hasChanged = true;
            if ((latest.IsPaused, latest.IsDisabled) != (previous.IsPaused, previous.IsDisabled))
                Log(job.Name, latest);
            if (latest.RunRequest != previous.RunRequest)
                ControlLog.RunRequested(context.Logger, context.Election, job.Name);
            control.Update(latest, context.Threads);
        }

        if (hasChanged)
            onChanged();
    }

    /// <summary>A job without stored commands keeps its known ones, so losing them resumes nothing.</summary>
    private JobControlRecord Merge(JobRun job, JobControlRecord known, JobCommands commands, bool isFirst)
    {
        var pause = commands.PauseOf(job.Name);
        var merged = known with
        {
            IsPaused = pause?.IsPaused ?? known.IsPaused,
            IsDisabled = job.Settings.Override.IsDisabled,
            RunRequest = commands.RunRequestOf(job.Name) ?? known.RunRequest,
        };
        var now = jobClock.GetUtcNow();
        // A job may have been resumed while there was no leader. Runs that were due after that are still caught up.
        if (isFirst && !known.IsDisabled && pause is { IsPaused: false } && !(known.ResumedAt >= pause.At))
            return merged with { ResumedAt = pause.At < now ? pause.At : now };
        return known.IsSuspended && !merged.IsSuspended ? merged with { ResumedAt = now } : merged;
    }

    private void Log(string job, JobControlRecord control)
    {
        if (control.IsDisabled)
            ControlLog.JobDisabled(context.Logger, context.Election, job);
        else if (control.IsPaused)
            ControlLog.JobPaused(context.Logger, context.Election, job);
        else
            ControlLog.JobResumed(context.Logger, context.Election, job);
    }
}
