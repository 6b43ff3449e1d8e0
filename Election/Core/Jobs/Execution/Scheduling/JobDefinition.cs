using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>
/// A job with its last valid schedule and retry policy. Both are the application's properties, which can change or
/// throw when its configuration is reloaded.
/// </summary>
/// <param name="job">The application's job.</param>
/// <param name="election">The name of the election, for log messages.</param>
/// <param name="clock">The clock by which jobs are due.</param>
/// <param name="logger">The election's logger.</param>
internal sealed class JobDefinition(ILeaderJob job, string election, TimeProvider clock, ILogger logger)
    : WorkDefinition(job.Name)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MissWarningInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private JobSchedule _own = job.Schedule;
    private volatile JobSchedule? _effective;
    private volatile JobRetry _policy = job.Retry ?? JobRetry.Default;
    private string? _error;
    private int _failedReads;
    private long _retryReadAt = long.MaxValue;
    private long _nextMissWarningAt = long.MinValue;

    public ILeaderJob Job => job;

    /// <summary>Since when this process has had the job.</summary>
    public DateTimeOffset CreatedAt { get; } = clock.GetUtcNow();

    /// <summary>Limits the concurrent runs of all partitions on this node. Null for a leader job.</summary>
    public RunLimit? RunLimit { get; init; }

    /// <summary>The schedule of the job's code, before the configuration is applied.</summary>
    public JobSchedule OwnSchedule => _own;

    public override JobSchedule Schedule => _effective ?? _own;

    public override bool IsRoutine => job is DelegateJob { IsRoutine: true };

    public override JobRetry Policy => _policy;

    public override JobOverride Override { get => base.Override; set => Adopt(null, value); }

    /// <summary>The timestamp at which to call <see cref="PollAsync"/>. A function's schedule cannot change.</summary>
    public long PollAt { get; private set; } = job is DelegateJob ? long.MaxValue : clock.After(PollInterval);

    /// <summary>Returns how long a success may be missing before the job is overdue.</summary>
    public TimeSpan GetGracePeriod(DateTimeOffset now) =>
        Override.GracePeriod ?? JobDeadline.GetDefaultGracePeriod(Schedule, now);

    /// <summary>Returns the deadline while no leader has recorded the job, counted from when a node knew it.</summary>
    public JobDeadline? GetFirstDeadline(DateTimeOffset since)
    {
        var firstDue = Schedule switch
        {
            { IsCron: true } cron => cron.NextAfter(since),
            { IsManual: true } => null,
            _ => since,
        };
        return firstDue is { } dueAt ? new(dueAt, GetGracePeriod(since)) : null;
    }

    /// <summary>Returns whether a missed run may be logged now. All partitions of a node share the limit.</summary>
    public bool TryReserveMissWarning()
    {
        lock (_gate)
        {
            if (clock.GetTimestamp() < _nextMissWarningAt)
                return false;

            _nextMissWarningAt = clock.After(MissWarningInterval);
            return true;
        }
    }

    /// <summary>Reads the job's properties if that is due, and returns whether its schedule has changed.</summary>
    public async ValueTask<bool> PollAsync()
    {
        if (clock.GetTimestamp() < PollAt)
            return false;
        PollAt = clock.After(PollInterval);
        if (job is IReloadableJob reloadable && !reloadable.TakeOutdated() && clock.GetTimestamp() < _retryReadAt)
            return false;

        var previous = Schedule;
        try
        {
            // A schedule that differs on each read, such as one with a random version, is not a change.
            if (await ReloadAsync() is var own && (own == _own || own == await ReloadAsync()))
                Adopt(own, null);
            _policy = job.Retry ?? JobRetry.Default;
            _error = null;
            _failedReads = 0;
            _retryReadAt = long.MaxValue;
        }
        catch (Exception exception)
        {
            if (_error != exception.Message)
                JobLog.InvalidSchedule(logger, Name, election, ScheduleText, exception);
            _error = exception.Message;
            // A dependency may be unavailable, and nothing signals when it is back.
            _retryReadAt = clock.After(JobRetry.Default.GetDelay(++_failedReads));
        }

        return Schedule != previous;
    }

    /// <summary>Makes the next poll read a job class, because another node may have run the job.</summary>
    /// <param name="isUrgent">Whether that poll is due immediately.</param>
    public void MarkOutdated(bool isUrgent)
    {
        if (job is not IReloadableJob reloadable)
            return;

        reloadable.MarkOutdated();
        if (isUrgent)
            PollAt = long.MinValue;
    }

    private async ValueTask<JobSchedule> ReloadAsync()
    {
        if (job is IReloadableJob reloadable)
            await reloadable.ReloadAsync();
        return job.Schedule ?? throw new InvalidOperationException($"{nameof(ILeaderJob.Schedule)} returned null.");
    }

    private void Adopt(JobSchedule? own, JobOverride? configuration)
    {
        lock (_gate)
        {
            _effective = (configuration ?? Override).ApplyTo(own ?? _own);
            (_own, base.Override) = (own ?? _own, configuration ?? Override);
        }
    }
}

/// <summary>A job whose schedule and retry policy are copies that must be refreshed.</summary>
internal interface IReloadableJob
{
    void MarkOutdated();

    /// <summary>Returns whether the copies need a reload, which the caller then makes.</summary>
    bool TakeOutdated();

    ValueTask ReloadAsync();
}
