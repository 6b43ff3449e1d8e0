namespace AspireElection.Benchmarks.Contenders;

/// <summary>A peer that votes and keeps the log, and watches the election instead of standing.</summary>
internal sealed class Voter(IElectionStore store, string seat, TimeSpan lease) : IContender
{
    private readonly Candidate _observer = new(seat, store, new ElectionOptions { NodeId = "voter", LeaseDuration = lease, Observer = true });

    public Task StandAsync() => _observer.StartAsync();

    public Task ResignAsync() => Task.CompletedTask;
}
