using System.Globalization;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.JobViews;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.Commands;

/// <summary>The runs to which a job command is limited. Each member is null if it sets no limit.</summary>
internal sealed record RunScope
{
    public static RunScope WholeJob { get; } = new();

    public string? Key { get; init; }

    /// <summary>The scheduled time of one occurrence.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>The first scheduled time of a range of unfinished runs.</summary>
    public DateTimeOffset? From { get; init; }

    /// <summary>The last scheduled time of a range of unfinished runs.</summary>
    public DateTimeOffset? Through { get; init; }

    /// <summary>The date whose occurrences to run, in each key's time zone.</summary>
    public DateOnly? Date { get; init; }

    /// <inheritdoc cref="RunFilter.FromDate"/>
    public DateOnly? FromDate { get; init; }

    /// <inheritdoc cref="RunFilter.ThroughDate"/>
    public DateOnly? ThroughDate { get; init; }

    /// <summary>Distinguishes this scope from any other.</summary>
    public string Id => string.Join(
        '/', Format(Time), Format(From), Format(Through), Format(Date), Format(FromDate), Format(ThroughDate), Key);

    /// <summary>Formats a date for a form.</summary>
    public static string? Format(DateOnly? date) => date?.ToString("O", CultureInfo.InvariantCulture);

    /// <summary>Formats a time for a form or a link.</summary>
    public static string? Format(DateTimeOffset? time) => time?.UtcDateTime.ToString("O", CultureInfo.InvariantCulture);

    /// <summary>
    /// Returns a recent occurrence as the job's page prints it, or a date if the keys have time zones. It is the same
    /// for a whole day.
    /// </summary>
    public static string GetExample(JobLine job, DateTimeOffset now)
    {
        var yesterday = new DateTimeOffset(now.UtcDateTime.Date.AddDays(-1), TimeSpan.Zero);
        if (job.HasKeyZones)
            return JobText.Date(DateOnly.FromDateTime(yesterday.DateTime), now);

        var occurrence = JobSchedule.ParseCron(job.State.Schedule)?.NextAfter(yesterday);
        return JobText.Time(occurrence ?? yesterday, job.Zone, now);
    }

    public OperatorCommand ToCommand(CommandKind kind, string job, string user)
    {
        var command = new OperatorCommand(kind.JobCommand!, job, user);
        if (!command.IsForRange)
            return command with { Key = Key, ScheduledTime = Time ?? default, Date = Date };

        var times = new RunFilter { From = From, Through = Through, Key = Key };
        return command with { Filter = times with { FromDate = FromDate, ThroughDate = ThroughDate } };
    }
}
