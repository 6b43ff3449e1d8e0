using System.Globalization;
using Cronos;

namespace AspireElection.Jobs;

/// <summary>Specifies when a job runs: once, at an interval, on a cron schedule or only on request.</summary>
public sealed record JobSchedule
{
    internal const string PeriodPrefix = "every ";

    internal const string WindowConflict =
        $"{nameof(StartWithin)} skips a late occurrence, and {nameof(RunEveryOccurrence)} runs it. Remove one of them.";

    private JobSchedule(string? version, TimeSpan? period)
    {
        Version = version;
        Period = period;
    }

    private JobSchedule(ZonedCron cron) => Times = cron;

    /// <summary>
    /// Gets the schedule of a job that runs only when <see cref="ILeaderElection.RunJobAsync"/> requests it. A failed
    /// or interrupted run is retried like that of any other job.
    /// </summary>
    public static JobSchedule Manual { get; } = new(null, null) { IsManual = true };

    /// <summary>Gets a value indicating whether this is the <see cref="Manual"/> schedule.</summary>
    public bool IsManual { get; private init; }

    /// <summary>Gets the version that must succeed once in the cluster, or null for a recurring job.</summary>
    public string? Version { get; }

    /// <summary>Gets the interval between runs, or null if this is not an interval schedule.</summary>
    public TimeSpan? Period { get; }

    /// <summary>Gets the cron expression, or null if this is not a cron schedule.</summary>
    public string? Expression => Times?.Expression;

    /// <summary>Gets the time zone of the cron expression, or null if this is not a cron schedule.</summary>
    public TimeZoneInfo? Zone => Times?.Zone;

    internal bool HoldsBackOtherWork { get; private init; }

    internal TimeSpan? StartWindow { get; init; }

    internal bool MatchesBothDays { get; init; }

    /// <summary>Whether <see cref="RunEveryOccurrence"/> applies.</summary>
    internal bool OwesOccurrences { get; init; }

    /// <inheritdoc cref="KeyListing.Begins"/>
    internal DateTimeOffset? Begins { get; init; }

    /// <inheritdoc cref="KeyListing.Ends"/>
    internal DateTimeOffset? Ends { get; init; }

    internal bool IsCron => Expression is not null;

    internal bool IsRunOnce => Version is not null;

    /// <summary>This schedule without a beginning and an end.</summary>
    internal JobSchedule Unbounded => Begins is null && Ends is null ? this : this with { Begins = null, Ends = null };

    private ZonedCron? Times { get; init; }

    /// <summary>
    /// Creates a schedule that runs the job until it has succeeded once for the given version, under any leader. A
    /// failed run is retried according to <see cref="ILeaderJob.Retry"/>. A new leader starts its services and
    /// recurring jobs only after the first attempt, and the build's partitioned work waits too, unless you call
    /// <see cref="InBackground"/>.
    /// </summary>
    /// <param name="version">Identifies the work. Change it to make the job run again.</param>
    /// <exception cref="ArgumentException"><paramref name="version"/> is null or empty.</exception>
    public static JobSchedule Once(string version)
    {
        ArgumentException.ThrowIfNullOrEmpty(version);
        return new JobSchedule(version, null) { HoldsBackOtherWork = true };
    }

    /// <summary>
    /// Creates a schedule that runs the job at a fixed interval. The last run is recorded in the store, so a new leader
    /// neither repeats nor skips a run.
    /// </summary>
    /// <param name="period">
    /// The interval between runs. If a run takes longer, the next one starts as soon as it finishes.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="period"/> is zero or negative.</exception>
    public static JobSchedule Every(TimeSpan period)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(period, TimeSpan.Zero);
        return new JobSchedule(null, period);
    }

    /// <summary>
    /// Creates a schedule from a cron expression, such as <c>0 2 * * *</c> for 02:00 every night. If occurrences were
    /// missed while there was no leader, the job runs once to catch up.
    /// </summary>
    /// <remarks>
    /// Weekdays count from 0 for Sunday. If the day of the month and the day of the week are both restricted, the host
    /// starts only with <see cref="MatchBothDays"/>. A time that daylight saving skips runs right after the gap. In the
    /// repeated autumn hour a fixed time runs once, and an interval such as <c>*/15</c> runs in both passes.
    /// </remarks>
    /// <param name="expression">
    /// Five fields: minute, hour, day of the month, month and day of the week. An optional sixth field at the start
    /// specifies seconds. Quartz's seventh field, the year, is accepted and dropped if it is <c>*</c>.
    /// </param>
    /// <param name="timeZone">An IANA time zone ID, such as <c>Europe/Berlin</c>. The default is UTC.</param>
    /// <exception cref="ArgumentException">
    /// The time zone was not found, or the expression is invalid, never occurs, or has AWS's year or Quartz's weekday
    /// numbers.
    /// </exception>
    public static JobSchedule Cron(string expression, string timeZone = "UTC")
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(expression);
        var normalized = CronSyntax.Normalize(expression);
        try
        {
            if (CronDialects.FindProblem(normalized) is { } problem)
            {
                throw new ArgumentException(
                    $"The cron expression '{expression}' is refused. {problem}", nameof(expression));
            }

            var zone = TimeZoneInfo.FindSystemTimeZoneById(timeZone);
            return new JobSchedule(new ZonedCron(CronSyntax.WithoutYear(normalized), zone));
        }
        catch (CronFormatException formatError)
        {
            throw new ArgumentException(
                $"'{expression}' is not a valid cron expression: {formatError.Message}",
                nameof(expression),
                formatError);
        }
        catch (TimeZoneNotFoundException missing)
        {
            throw new ArgumentException(TimeZoneSupport.Detect().ExplainMissing(timeZone), nameof(timeZone), missing);
        }
        catch (InvalidTimeZoneException invalid)
        {
            throw new ArgumentException(
                $"The system's data for the time zone '{timeZone}' is invalid: {invalid.Message} Check the ID, " +
                "or reinstall the time zone data.",
                nameof(timeZone),
                invalid);
        }
    }

    /// <summary>
    /// Returns a <see cref="Once"/> schedule that holds back no other work, for a long job such as a backfill. The job
    /// still waits until the ordinary run-once jobs that were added before it have succeeded.
    /// </summary>
    /// <exception cref="InvalidOperationException">This is not a <see cref="Once"/> schedule.</exception>
    public JobSchedule InBackground() => Version is not null
        ? this with { HoldsBackOtherWork = false }
        : throw new InvalidOperationException(
            $"The schedule '{this}' holds back no other work. {nameof(InBackground)} applies only to {nameof(Once)}.");

    /// <summary>
    /// Returns a <see cref="Cron"/> schedule on which no attempt starts later than the window after its occurrence.
    /// The run is then recorded as <c>missed</c>, and the job is overdue. A run that an operator requests or retries is
    /// exempt, and a run in progress continues. By default, there is no limit.
    /// </summary>
    /// <param name="window">The length of the window. The setting <c>Jobs:{name}:StartWithin</c> overrides it.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="window"/> is zero or negative.</exception>
    /// <exception cref="InvalidOperationException">
    /// This is not a <see cref="Cron"/> schedule, or it has <see cref="RunEveryOccurrence"/>.
    /// </exception>
    public JobSchedule StartWithin(TimeSpan window)
    {
        if (OwesOccurrences)
            throw new InvalidOperationException(WindowConflict);
        if (window <= TimeSpan.Zero)
            throw new ArgumentOutOfRangeException(nameof(window), window, $"{nameof(StartWithin)} must be positive.");
        return Expression is not null
            ? this with { StartWindow = window }
            : throw new InvalidOperationException(
                $"The schedule '{this}' has no occurrences. {nameof(StartWithin)} applies only to {nameof(Cron)}.");
    }

    /// <summary>
    /// Returns a <see cref="Cron"/> schedule on which each occurrence runs, oldest first, after any downtime, failure
    /// or pause. By default, a later occurrence replaces an earlier one, which is then left to an operator.
    /// </summary>
    /// <remarks>
    /// Only occurrences after this option was first deployed are owed. One that fails is retried by the job's
    /// <see cref="JobRetry"/> while later ones run. The option also applies to an expression from the configuration.
    /// </remarks>
    /// <exception cref="InvalidOperationException">
    /// This is not a <see cref="Cron"/> schedule, or it has <see cref="StartWithin"/>.
    /// </exception>
    public JobSchedule RunEveryOccurrence()
    {
        if (StartWindow is not null)
            throw new InvalidOperationException(WindowConflict);

        return IsCron
            ? this with { OwesOccurrences = true }
            : throw new InvalidOperationException(
                $"The schedule '{this}' has no occurrences. {nameof(RunEveryOccurrence)} applies only to " +
                $"{nameof(Cron)}.");
    }

    /// <summary>
    /// Returns a <see cref="Cron"/> schedule that is due only if both its day of the month and its day of the week
    /// match, as <c>0 8 13 * FRI</c> does on Friday the 13th. Without this call or the setting
    /// <c>Jobs:{name}:MatchBothDays</c>, such an expression fails the start, because Unix cron runs it on either day.
    /// </summary>
    /// <exception cref="InvalidOperationException">This is not a <see cref="Cron"/> schedule.</exception>
    public JobSchedule MatchBothDays() => IsCron
        ? this with { MatchesBothDays = true }
        : throw new InvalidOperationException(
            $"The schedule '{this}' has no day fields. {nameof(MatchBothDays)} applies only to {nameof(Cron)}.");

    /// <summary>
    /// Returns <c>once</c>, an interval such as <c>every 10s</c>, the cron expression with its time zone, or
    /// <c>manual</c>.
    /// </summary>
    public override string ToString() => this switch
    {
        { Version: not null } => "once",
        { Period: { } period } =>
            string.Create(CultureInfo.InvariantCulture, $"{PeriodPrefix}{period.TotalSeconds:0.###}s"),
        { Expression: { } expression } => $"{expression} {Zone!.Id}",
        _ => "manual",
    };

    /// <summary>Returns the next cron occurrence after the given time, or null if there is none.</summary>
    internal DateTimeOffset? NextAfter(DateTimeOffset time)
    {
        var next = Times!.NextAfter(time < Begins ? Begins.Value.AddTicks(-1) : time);
        return next >= Ends ? null : next;
    }

    /// <summary>Returns this schedule with the beginning and the end of another.</summary>
    internal JobSchedule Within(JobSchedule other) =>
        IsCron ? this with { Begins = other.Begins, Ends = other.Ends } : this;

    /// <summary>Returns a cron schedule in a key's time zone, if it has one. Null if that zone is unknown.</summary>
    internal JobSchedule? InZone(string? timeZone)
    {
        if (timeZone is null || !IsCron || timeZone == Zone!.Id)
            return this;

        return TimeZoneInfo.TryFindSystemTimeZoneById(timeZone, out var zone)
            ? this with { Times = new(Expression!, zone) }
            : null;
    }

    /// <summary>Returns a cron schedule with the expression and the zone of another, if that is one too.</summary>
    internal JobSchedule WithTimesOf(JobSchedule? other) => this with { Times = other?.Times ?? Times };

    /// <summary>Whether a result of <see cref="ToString"/>, as stored in a job's state, is a cron schedule.</summary>
    internal static bool IsCronText(string? text) =>
        text is not (null or "" or "once" or "manual" or JobState.ServiceSchedule) &&
        !text.StartsWith(PeriodPrefix, StringComparison.Ordinal);

    /// <summary>Reverses <see cref="ToString"/>. Returns null for other text, or if the time zone is unknown.</summary>
    /// <remarks>Another build may have stored an expression that <see cref="Cron"/> refuses.</remarks>
    internal static JobSchedule? ParseCron(string? text)
    {
        var fields = IsCronText(text) ? text!.Split(' ') : [];
        // The ID of a Windows time zone has spaces.
        for (var count = Math.Min(fields.Length - 1, 6); count > 0; count--)
        {
            try
            {
                if (TimeZoneInfo.TryFindSystemTimeZoneById(string.Join(' ', fields[count..]), out var zone))
                    return new JobSchedule(new ZonedCron(string.Join(' ', fields[..count]), zone));
            }
            catch (Exception exception) when (exception is ArgumentException or CronFormatException)
            {
                // The expression may have fewer fields.
            }
        }

        return null;
    }

    internal bool HasOccurrenceAt(DateTimeOffset time) => NextAfter(time.AddTicks(-1)) == time;

    /// <summary>Whether a time is between the beginning and the end.</summary>
    internal bool Includes(DateTimeOffset time) => !(time < Begins || time >= Ends);

    /// <summary>Returns a time with the offset of a cron schedule's zone, or in UTC for another schedule.</summary>
    internal DateTimeOffset ToLocal(DateTimeOffset time) =>
        Times?.NextAfter(time.AddTicks(-1)) is { } occurrence && occurrence == time
            ? occurrence
            : TimeZoneInfo.ConvertTime(time, Zone ?? TimeZoneInfo.Utc);

    /// <summary>Returns the first cron occurrence from a local date on, whatever the beginning and the end.</summary>
    internal DateTimeOffset? FirstOnOrAfter(DateTime date) => Times!.FirstOnOrAfter(date);

    /// <summary>All dates of a cron schedule have the same times, so any three occurrences show this.</summary>
    internal bool IsAtMostDaily(DateTimeOffset from)
    {
        var first = Times!.NextAfter(from);
        var second = first is null ? null : Times.NextAfter(first.Value);
        var third = second is null ? null : Times.NextAfter(second.Value);
        return first?.Date != second?.Date && second?.Date != third?.Date;
    }

    /// <inheritdoc cref="ZonedCron.CountAfter"/>
    internal long CountAfter(DateTimeOffset after, DateTimeOffset through) => Times!.CountAfter(after, through);

    /// <summary>Moves a missed run past those that were due before a time. Null if no later run is due.</summary>
    internal DateTimeOffset? FirstRunFrom(DateTimeOffset planned, DateTimeOffset time)
    {
        if (IsCron)
            return NextAfter(time);

        if (Period is not { } period)
            return null;

        var wouldOverflow = period >= DateTimeOffset.MaxValue - time;
        if (wouldOverflow)
            return null;

        var sinceLastDue = TimeSpan.FromTicks((time - planned).Ticks % period.Ticks);
        return time + period - sinceLastDue;
    }

    /// <summary>Returns the latest cron occurrence that is not after a time, or that time if there is none.</summary>
    internal DateTimeOffset LatestOccurrence(DateTimeOffset time)
    {
        for (var span = TimeSpan.FromDays(1); span < time - DateTimeOffset.MinValue; span *= 2)
        {
            if (NextAfter(time - span) is { } earlier && earlier <= time)
                return LatestDue(earlier, time);
        }

        return time;
    }

    /// <summary>Returns the latest cron occurrence from a due time until now. Other schedules keep that time.</summary>
    internal DateTimeOffset LatestDue(DateTimeOffset due, DateTimeOffset now)
    {
        // This bisects, because a long downtime can contain millions of occurrences.
        while (Expression is not null && NextAfter(due) <= now)
        {
            var middle = due + ((now - due) / 2);
            if (NextAfter(middle) is { } later && later <= now)
                due = later;
            else
                now = middle;
        }

        return due;
    }
}
