using AspireElection.Timing;

namespace AspireElection.Hosting;

/// <summary>
/// Stops a candidate before the container disposes its jobs and their dependencies. The container disposes in reverse
/// order of creation, and this service is created after the jobs, whereas the candidate is created before them.
/// </summary>
internal sealed class CandidateDisposal : IAsyncDisposable
{
    public Candidate? Candidate { get; set; }

    public async ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        if (Candidate is not { } candidate)
            return;

        await candidate.DisposeAsync();
        candidate.Work.Workload.Context?.Failures?.Stop();
    }
}
