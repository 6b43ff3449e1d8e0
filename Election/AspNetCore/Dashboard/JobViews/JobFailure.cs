using AspireElection.Jobs;

namespace AspireElection.Dashboard.JobViews;

/// <summary>The error that a job or partition has not recovered from.</summary>
/// <param name="Message">The error's message.</param>
/// <param name="Type">The full name of the exception's type, or null if it was not recorded.</param>
/// <param name="Site">Where it was thrown, or null if that was not recorded.</param>
internal sealed record JobFailure(string Message, string? Type, ErrorSite? Site)
{
    /// <summary>The ID of the node on which the error occurred, or null if that was not recorded.</summary>
    public string? Node { get; private init; }

    /// <summary>Returns null if the job has no such error.</summary>
    public static JobFailure? Of(JobState? job)
    {
        if ((job?.LastError ?? job?.View.Outcomes.Error) is not { } message)
            return null;

        var run = PastRun.LastFailureOf(job!.LastRuns);
        // The partition of a service records no runs, and only the site of its last failure.
        var site = job is { LastRuns: [], View.ErrorSites: [var only] } ? only : job.View.FindSite(run);
        return new(message, run?.ErrorType ?? site?.Type, site) { Node = run?.Node ?? job.LastNode };
    }
}
