using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.JobViews;
using AspireElection.Dashboard.Partitioning;
using AspireElection.Stores;

namespace AspireElection.Dashboard.Commands;

/// <summary>Reads the times and the key that an admin has typed or pasted into a form of a job's page.</summary>
internal sealed class RunScopeReader(IFormCollection form, JobLine job, DateTimeOffset now)
{
    /// <summary>Why a field is invalid, or null.</summary>
    public string? Error { get; private set; }

    /// <summary>The page prints a job's times in its zone, so a time without one may not mean UTC.</summary>
    private bool IsUtcImplied => job.Zone?.HasSameRules(TimeZoneInfo.Utc) == true;

    public RunScope ReadOccurrence() => new() { Time = ParseTime(CommandSubmission.TimeField), Key = ReadKey() };

    public RunScope ReadRange() => new()
    {
        From = ReadOptionalTime(CommandSubmission.FromField),
        Through = ReadOptionalTime(CommandSubmission.ThroughField),
        Key = ReadKey(),
    };

    private DateTimeOffset? ReadOptionalTime(string field) =>
        string.IsNullOrWhiteSpace(form[field]) ? null : ParseTime(field);

    private DateTimeOffset? ParseTime(string field)
    {
        var text = form[field].ToString().Trim();
        if (TimeInput.ParseUnambiguous(text, now, IsUtcImplied) is { } time)
            return time;

        var problem = "can mean more than one time";
        if (TimeInput.Parse(text, now) is null)
            problem = "is not a time";
        else if (TimeInput.IsLaterToday(text, now))
            problem = "has no date, and is later than the current time";

        Error ??= $"'{UntrustedText.Line(text, TimeInput.MaxLength)}' {problem}. Enter it as the page shows it, such " +
            $"as {RunScope.GetExample(job, now)}, or with an offset, such as 2026-03-01T02:00:00+01:00.";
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
