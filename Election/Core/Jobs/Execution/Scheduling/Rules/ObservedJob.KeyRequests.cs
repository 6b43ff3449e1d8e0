namespace AspireElection.Jobs;

// What has become of a request for a single partition.
internal sealed partial record ObservedJob
{
    /// <summary>Returns the outcome of the run for a key's request or of a later one, or else null.</summary>
    /// <param name="request">The request's ID.</param>
    /// <param name="earlier">The caller's previous observation. A busy job is never seen between its runs.</param>
    public string? FindKeyOutcome(long request, ObservedJob? earlier)
    {
        // The plan is stored with the state, whereas the request's separate key may be ahead of it.
        if (Plan.KeyRequest < request)
            return Commands.Cancel?.Covers(RunIds.OfKeyRequest(request)) == true ? PastRun.Canceled : null;

        var seenStart = earlier?.Plan.KeyRequest >= request ? earlier.Record.State?.LastRun : null;
        if (Current is not { } run || OwnRuns.Any(past => past.HasSucceeded && past.Started == seenStart))
            return PastRun.Done;

        return run.IsOpen ? null : run.Outcome;
    }
}
