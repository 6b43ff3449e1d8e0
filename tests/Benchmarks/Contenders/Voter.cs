namespace AspireElection.Benchmarks.Contenders;

/// <summary>A quorum peer that votes and stores the log, but only observes the election.</summary>
internal sealed class Voter(IElectionStore store, string seat, TimeSpan lease) : IContender
{
    private readonly Candidate _observer = new(seat, store, new ElectionOptions { NodeId = "voter", LeaseDuration = lease, Observer = true });

    public Task StandAsync() => _observer.StartAsync();

    public Task ResignAsync() => Task.CompletedTask;
}
