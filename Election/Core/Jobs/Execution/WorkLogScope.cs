using System.Globalization;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>The logging scope of a run or service. Providers read its pairs, or else its text.</summary>
internal sealed class WorkLogScope : List<KeyValuePair<string, object?>>
{
    public WorkLogScope(string election, string job, string? partition)
        : base([new("Election", election), new("Job", job)])
    {
        if (partition is not null)
            Add(new("Partition", partition));
    }

    /// <summary>The formatted time of the run, or null for a service.</summary>
    public string? ScheduledTime { get; private set; }

    /// <summary>Returns a scheduled time in the form in which the admin API accepts it for a retry.</summary>
    public static string Format(DateTimeOffset time) => time.ToString("O", CultureInfo.InvariantCulture);

    public WorkLogScope WithRun(DateTimeOffset scheduledTime, int attempt)
    {
        ScheduledTime = Format(scheduledTime);
        Add(new("ScheduledTime", ScheduledTime));
        Add(new("Attempt", attempt));
        return this;
    }

    public override string ToString() => string.Join(' ', this.Select(pair =>
        $"{pair.Key}:{UntrustedText.Line(Convert.ToString(pair.Value, CultureInfo.InvariantCulture))}"));
}
