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

    /// <summary>Formats a time for a form or a link.</summary>
    public static string? Format(DateTimeOffset? time) => time?.UtcDateTime.ToString("O", CultureInfo.InvariantCulture);

    /// <summary>Returns a recent occurrence as the job's page prints it. It is the same for a whole day.</summary>
    public static string GetExample(JobLine job, DateTimeOffset now)
    {
        var yesterday = new DateTimeOffset(now.UtcDateTime.Date.AddDays(-1), TimeSpan.Zero);
        var occurrence = JobSchedule.ParseCron(job.State.Schedule)?.NextAfter(yesterday);
        return JobText.Time(occurrence ?? yesterday, job.Zone, now);
    }

    public OperatorCommand ToCommand(CommandKind kind, string job, string user)
    {
        var command = new OperatorCommand(kind.JobCommand!, job, user);
        return command.IsForRange
            ? command with { Filter = new() { From = From, Through = Through, Key = Key } }
            : command with { Key = Key, ScheduledTime = Time ?? default };
    }
}
