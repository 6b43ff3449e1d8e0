using System.Globalization;
using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.JobViews;
using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Dashboard.Commands;

/// <summary>The runs to which a job command is limited. Each member is null if it sets no limit.</summary>
internal sealed record RunScope
{
    private const int MaxKeyLength = 64;

    public static RunScope WholeJob { get; } = new();

    public string? Key { get; init; }

    /// <summary>The scheduled time of one occurrence.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>The first scheduled time of a range of unfinished runs.</summary>
    public DateTimeOffset? From { get; init; }

    /// <summary>The last scheduled time of a range of unfinished runs.</summary>
    public DateTimeOffset? Through { get; init; }

    /// <summary>Formats a time as the admin API takes it.</summary>
    public static string? Format(DateTimeOffset? time) => time?.UtcDateTime.ToString("O", CultureInfo.InvariantCulture);

    /// <summary>Returns a recent occurrence as the job's page prints it.</summary>
    public static string GetExample(JobLine job, DateTimeOffset now) =>
        JobText.Time(JobSchedule.ParseCron(job.State.Schedule)?.NextAfter(now.AddDays(-1)) ?? now, job.Zone, now);

    public RangeQuery ToRangeQuery() => new(Format(From), Format(Through), Key);

    /// <summary>Returns what follows the job's name, such as <c> for 8 Jan 02:00 UTC, key 'north'</c>.</summary>
    public string Describe(TimeZoneInfo? zone, DateTimeOffset now)
    {
        var times = Phrase("for", Time) + Phrase("from", From) + Phrase("through", Through);
        if (Key is null)
            return times;

        return $"{times}{(times.Length == 0 ? " for" : ",")} key '{UntrustedText.Line(Key, MaxKeyLength)}'";

        string Phrase(string word, DateTimeOffset? time) =>
            time is null ? "" : $" {word} {JobText.Time(time.Value, zone, now)}";
    }
}
