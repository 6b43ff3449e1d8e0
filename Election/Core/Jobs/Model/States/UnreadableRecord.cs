using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>How a job is reported if its stored state cannot be parsed.</summary>
internal static class UnreadableRecord
{
    public const string Error =
        "its stored state cannot be read, so it is unknown which run is due. Request a run, which replaces the " +
        "state, or correct the ledger entry and restart the node that has the job";

    public static Outcomes Outcomes { get; } = new() { IsDown = true, Error = Error, StoredVerdict = true };

    /// <summary>Returns the state for display.</summary>
    /// <param name="job">The job's name.</param>
    /// <param name="record">What remains of the job's record.</param>
    /// <param name="schedule">The job's schedule in the reader's build, or null.</param>
    public static JobState Describe(string job, JobRecord record, string? schedule) => new()
    {
        Job = UntrustedText.Line(job),
        Schedule = schedule ?? "unknown",
        Status = LeaderJobStatus.Failed,
        LastError = Error,
        LastRuns = record.Runs,
        View = new(record) { Outcomes = Outcomes },
    };
}
