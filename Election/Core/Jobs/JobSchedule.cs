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
    /// Runs at the times of a cron expression, such as <c>0 2 * * *</c> for each night at two. If nobody led at some of them, the
    /// latest is made up for once. Where the clocks change, a time that is skipped runs right after the gap, and one that comes
    /// twice runs once.
    /// </summary>
    /// <param name="expression">Minute, hour, day of the month, month, day of the week; with six fields the first one is the second.</param>
    /// <param name="timeZone">The IANA name of its time zone, such as <c>Europe/Berlin</c>.</param>
    /// <exception cref="ArgumentException">The expression or the time zone cannot be understood.</exception>
    public static JobSchedule Cron(string expression, string timeZone = "UTC")
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(expression);
        var fields = expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        try
        {
            var hours = CronExpression.Parse(expression, fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
            return new JobSchedule(string.Join(' ', fields), hours, TimeZoneInfo.FindSystemTimeZoneById(timeZone));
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
