namespace AspireElection.Benchmarks.Contenders;

/// <summary>A candidate of this library with only a callback: no web server, jobs or history.</summary>
/// <remarks>
/// A candidate that resigned does not campaign for one lease duration. To avoid that wait, each round creates a new
/// candidate, as if the service had restarted.
/// </remarks>
internal sealed class ElectionContender(IElectionStore store, string electionName, string node, TimeSpan leaseDuration)
    : IContender
{
    private Candidate? _candidate;

    /// <summary>Whether to fail over when the leader's process on the same machine exits.</summary>
    public bool FailoverOnProcessExit { get; init; }

    /// <summary>Whether to fail over when the server reports that the leader has disconnected.</summary>
    public bool FailoverOnDisconnect { get; init; }

    public async Task CampaignAsync()
    {
        if (_candidate is not null)
            await _candidate.StopAsync();
        var options = new ElectionOptions
        {
            NodeId = node,
            LeaseDuration = leaseDuration,
            FailoverOnProcessExit = FailoverOnProcessExit,
            FailoverOnDisconnect = FailoverOnDisconnect,
        };
        options.Callbacks.BecameLeader = static _ => ContenderEvents.ReportLeading();
        _candidate = new Candidate(electionName, store, options);
        await _candidate.StartAsync();
        await WaitUntilQueuedAsync(_candidate);
    }

    /// <summary>
    /// Waits until the candidate is registered in the store. A resigning leader that finds no other candidate
    /// reacquires the lease.
    /// </summary>
    public static async Task WaitUntilQueuedAsync(Candidate candidate)
    {
        while (candidate.Leader is null || candidate.Snapshot().StoreRoundTrip is null)
            await Task.Delay(TimeSpan.FromMilliseconds(10));
    }

    public Task ResignAsync() => _candidate!.ResignAsync();
}
