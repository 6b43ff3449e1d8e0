namespace AspireElection.Benchmarks.Contenders;

/// <summary>A candidate of this library with only a callback: no web server, jobs or history.</summary>
/// <remarks>
/// A candidate that resigned does not campaign for one lease duration. To avoid that wait, each round creates a new
/// candidate, as if the service had restarted.
/// </remarks>
internal sealed class ElectionContender(IElectionStore store, string seat, string node, TimeSpan lease) : IContender
{
    private Candidate? _candidate;

    /// <summary>Whether to fail over when the leader's process on the same machine exits.</summary>
    public bool SeesDead { get; init; }

    /// <summary>Whether to fail over when the server reports that the leader has disconnected.</summary>
    public bool SeesDisconnected { get; init; }

    public async Task StandAsync()
    {
        if (_candidate is not null)
            await _candidate.StopAsync();
        var options = new ElectionOptions
        {
            NodeId = node,
            LeaseDuration = lease,
            ReplacesDeadAtOnce = SeesDead,
            ReplacesDisconnectedAtOnce = SeesDisconnected,
        };
        options.Callbacks.BecameLeader = static _ => Stamps.SayLeads();
        _candidate = new Candidate(seat, store, options);
        await _candidate.StartAsync();
        await UntilInLineAsync(_candidate);
    }

    /// <summary>
    /// Waits until the candidate is registered. A resigning leader that finds no other candidate reacquires the lease.
    /// </summary>
    public static async Task UntilInLineAsync(Candidate candidate)
    {
        while (candidate.Leader is null || candidate.Snapshot().StoreRoundTrip is null)
            await Task.Delay(TimeSpan.FromMilliseconds(10));
    }

    public Task ResignAsync() => _candidate!.ResignAsync();
}
