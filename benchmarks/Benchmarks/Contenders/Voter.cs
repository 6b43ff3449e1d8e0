namespace AspireElection.Benchmarks.Contenders;

/// <summary>A quorum peer that votes and stores the log, but only observes the election.</summary>
internal sealed class Voter(IElectionStore store, string electionName, TimeSpan leaseDuration) : IContender
{
    private readonly Candidate _observer = new(
        electionName, store, new ElectionOptions { NodeId = "voter", LeaseDuration = leaseDuration, Observer = true });

    public Task CampaignAsync() => _observer.StartAsync();

    public Task ResignAsync() => Task.CompletedTask;
}
