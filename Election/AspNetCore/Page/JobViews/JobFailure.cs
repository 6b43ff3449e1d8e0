using AspireElection.Jobs;

namespace AspireElection.Dashboard.JobViews;

/// <summary>The error that a job or partition has not recovered from.</summary>
/// <param name="Message">The error's message.</param>
/// <param name="Type">The full name of the exception's type, or null if it was not recorded.</param>
/// <param name="Site">Where it was thrown, or null if that was not recorded.</param>
internal sealed record JobFailure(string Message, string? Type, ErrorSite? Site)
{
    /// <summary>Returns null if the job has no such error.</summary>
    public static JobFailure? Of(JobState? job)
    {
        if ((job?.LastError ?? job?.Outcomes.Error) is not { } message)
            return null;

        var run = job!.LastRuns.LastOrDefault(each => each is { HasFailed: true, IsRetry: false });
        // The partition of a service records no runs.
        var site = job is { LastRuns: [], ErrorSites: [.., var latest] } ? latest : job.FindSite(run);
        return new(message, run?.ErrorType ?? site?.Type, site);
    }
}
