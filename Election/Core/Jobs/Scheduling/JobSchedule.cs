using System.Globalization;
using Cronos;

namespace AspireElection.Jobs;

/// <summary>When a job runs.</summary>
public sealed record JobSchedule
{
    private readonly CronExpression? _hours;

    private JobSchedule(string? version, TimeSpan? period)
    {
        Version = version;
        Period = period;
    }

    private JobSchedule(string expression, CronExpression hours, TimeZoneInfo zone) => (Expression, _hours, Zone) = (expression, hours, zone);

    /// <summary>Begins with each leadership and lasts as long.</summary>
    internal static JobSchedule WhileLeading { get; } = new(null, null);

    /// <summary>What has to succeed once in the whole cluster; null for a job that runs again and again.</summary>
    public string? Version { get; }

    /// <summary>From one run to the next; null for a job without a period.</summary>
    public TimeSpan? Period { get; }

    /// <summary>The cron expression; null for a job without one.</summary>
    public string? Expression { get; }

    /// <summary>The time zone of the cron expression; null for a job without one.</summary>
    public TimeZoneInfo? Zone { get; }

    /// <summary>
    /// Runs until it has succeeded once for this version, whichever leader that was under. One that fails is tried again
    /// (<see cref="ILeaderJob.Retry"/>).
    /// </summary>
    /// <param name="version">What has to be done; another text than the one that has succeeded is run anew.</param>
    /// <exception cref="ArgumentException"><paramref name="version"/> is null or empty: what has never run has no version either, so it never would.</exception>
    public static JobSchedule Once(string version)
    {
        ArgumentException.ThrowIfNullOrEmpty(version);
        return new JobSchedule(version, null);
    }

    /// <summary>
    /// Runs each <paramref name="period"/>. The last run is kept where the election lives, so that a new leader
    /// neither repeats nor skips one.
    /// </summary>
    /// <param name="period">From one run to the next, above 0; a run that takes longer is followed by the next at once.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="period"/> is 0 or less.</exception>
    public static JobSchedule Every(TimeSpan period)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(period, TimeSpan.Zero);
        return new JobSchedule(null, period);
    }

    /// <summary>
    /// Runs at the times of a cron expression, such as <c>0 2 * * *</c> for 02:00 every night. If occurrences passed without a leader, the job runs once to catch up.
    /// </summary>
    /// <remarks>
    /// Weekdays count from 0 for Sunday. If the day of the month and the day of the week are both restricted, both must match. A time that daylight saving
    /// skips runs right after the gap. In the repeated autumn hour a fixed time runs once, and an interval such as <c>*/15</c> runs in both passes.
    /// </remarks>
    /// <param name="expression">Minute, hour, day of the month, month and day of the week. With six fields, the first is the second.</param>
    /// <param name="timeZone">An IANA time zone ID, such as <c>Europe/Berlin</c>. Default UTC.</param>
    /// <exception cref="ArgumentException">The expression is invalid, or the time zone was not found.</exception>
    public static JobSchedule Cron(string expression, string timeZone = "UTC")
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(expression);
        var normalized = CronSyntax.Normalize(expression);
        try
        {
            return new JobSchedule(normalized, CronSyntax.Parse(normalized), TimeZoneInfo.FindSystemTimeZoneById(timeZone));
        }
        catch (CronFormatException wrong)
        {
            throw new ArgumentException($"'{expression}' is no cron expression: {wrong.Message}", nameof(expression), wrong);
        }
        catch (TimeZoneNotFoundException missing)
        {
            throw new ArgumentException(TimeZoneSupport.Detect().ExplainMissing(timeZone), nameof(timeZone), missing);
        }
        catch (InvalidTimeZoneException invalid)
        {
            throw new ArgumentException(
                $"The system's data for the time zone '{timeZone}' is invalid: {invalid.Message} Check the ID, or reinstall the time zone data.", nameof(timeZone), invalid);
        }
    }

    /// <summary><c>once</c>, <c>every 10s</c>, the cron expression with its time zone, or <c>while leading</c> for a service.</summary>
    public override string ToString() => this switch
    {
        { Version: not null } => "once",
        { Period: { } period } => string.Create(CultureInfo.InvariantCulture, $"every {period.TotalSeconds:0.###}s"),
        { Expression: { } expression } => $"{expression} {Zone!.Id}",
        _ => "while leading",
    };

    internal bool IsWhileLeading => this == WhileLeading;

    /// <summary>Of a cron expression: its next time after another; null when there is none.</summary>
    internal DateTimeOffset? NextAfter(DateTimeOffset time) => _hours!.GetNextOccurrence(time, Zone!);
}
