namespace AspireElection.Jobs;

/// <summary>Whether a caller that needs a job's result can count on a run.</summary>
internal enum RunOutlook
{
    /// <summary>No run starts soon, unless one is requested.</summary>
    Idle,

    /// <summary>A run is due or requested. It starts if there is a leader whose build has the job.</summary>
    Expected,

    /// <summary>The leader runs the job, or a run-once job that comes before it.</summary>
    Running,

    /// <summary>The job is paused or disabled.</summary>
    Suspended,
    Failing,

    /// <summary>The leader's build does not have the job.</summary>
    Absent,
}

/// <summary>What one read of the store has shown of a job.</summary>
/// <param name="Outlook">Whether a run will come.</param>
/// <param name="Job">The job's record and commands.</param>
/// <param name="RunningFor">For how long the current run has lasted, or null if there is none.</param>
internal sealed record JobObservation(RunOutlook Outlook, ObservedJob Job, TimeSpan? RunningFor)
{
    /// <summary>The ID of the job's latest run request, or 0.</summary>
    public long LastRequest => Job.Commands.Request;

    /// <summary>Returns how the first attempt for a request, or a later one, has ended, or null if none has.</summary>
    public string? FindOutcome(long request, JobObservation? earlier)
    {
        // A leader closes the requests of a disabled job without a run.
        if (Job.Record.Control.IsDisabled)
            return PastRun.Canceled;

        var isServed = Job.HasServed(request);
        // The read may have begun before the request was stored.
        if (!isServed && LastRequest < request)
            return null;

        if (isServed && Job.IsDown)
            return PastRun.Failed;

        return Job.FindOutcome(request, earlier?.Job);
    }
}
