using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.JobViews;
using AspireElection.Dashboard.Partitioning;
using AspireElection.Stores;

namespace AspireElection.Dashboard.Commands;

/// <summary>Reads the times, dates and the key that an admin has typed or pasted into a form of a job's page.</summary>
internal sealed class RunScopeReader(IFormCollection form, JobLine job, DateTimeOffset now)
{
    /// <summary>Why a field is invalid, or null.</summary>
    public string? Error { get; private set; }

    /// <summary>The page prints a job's times in its zone, so a time without one may not mean UTC.</summary>
    private bool IsUtcImplied => job.Zone?.HasSameRules(TimeZoneInfo.Utc) == true;

    public RunScope ReadOccurrence() => ReadDate(CommandSubmission.TimeField) is { } date
        ? new() { Date = date, Key = ReadKey() }
        : new() { Time = ParseTime(CommandSubmission.TimeField), Key = ReadKey() };

    public RunScope ReadRange() => new()
    {
        From = ReadOptionalTime(CommandSubmission.FromField),
        Through = ReadOptionalTime(CommandSubmission.ThroughField),
        FromDate = ReadDate(CommandSubmission.FromField) ?? ReadDate(CommandSubmission.FromDateField),
        ThroughDate = ReadDate(CommandSubmission.ThroughField) ?? ReadDate(CommandSubmission.ThroughDateField),
        Key = ReadKey(),
    };

    private DateOnly? ReadDate(string field) => TimeInput.ParseUnambiguousDate(form[field].ToString().Trim(), now);

    private DateTimeOffset? ReadOptionalTime(string field) =>
        string.IsNullOrWhiteSpace(form[field]) || ReadDate(field) is not null ? null : ParseTime(field);

    private DateTimeOffset? ParseTime(string field)
    {
        var text = form[field].ToString().Trim();
        if (TimeInput.ParseUnambiguous(text, now, IsUtcImplied) is { } time)
            return time;

        var problem = "can mean more than one time";
        if (TimeInput.IsDate(text, now))
            problem = "has no year, and is later than tomorrow";
        else if (TimeInput.Parse(text, now) is null)
            problem = "is not a time";
        else if (TimeInput.IsLaterToday(text, now))
            problem = "has no date, and is later than the current time";

        var example = RunScope.GetExample(job, now);
        var advice = job.HasKeyZones
            ? $"Enter a date, such as {example}, for that date in each key's time zone, or a time"
            : $"Enter it as the page shows it, such as {example}, or";
        Error ??= $"'{UntrustedText.Line(text, TimeInput.MaxLength)}' {problem}. {advice} with an offset, such as " +
            "2026-03-01T02:00:00+01:00.";
        return null;
    }

    private string? ReadKey()
    {
        var key = form[CommandSubmission.PartitionField].ToString();
        if (key.Length == 0)
            return null;

        return job.Map is null ? key : PartitionLookup.TrimPastedKey(job.Map, key);
    }
}
