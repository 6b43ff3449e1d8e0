namespace AspireElection.Benchmarks.Contenders;

/// <summary>A candidate of the library with a callback and nothing else: no web server, no jobs, no history.</summary>
/// <remarks>
/// Who resigned stands back for a lease; instead of that wait each round has a candidate of its own, as if the service
/// had been started again.
/// </remarks>
internal sealed class ElectionContender(IElectionStore store, string seat, string node, TimeSpan lease) : IContender
{
    private Candidate? _candidate;

    /// <summary>Sees that the process of the leader is gone, as on one machine.</summary>
    public bool SeesDead { get; init; }

    /// <summary>Asks the server whether the leader is still connected.</summary>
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

    /// <summary>Who resigns must find it on the list, or takes the seat again.</summary>
    public static async Task UntilInLineAsync(Candidate candidate)
    {
        while (candidate.Leader is null || candidate.Snapshot().StoreRoundTrip is null)
            await Task.Delay(TimeSpan.FromMilliseconds(10));
    }

    public Task ResignAsync() => _candidate!.ResignAsync();
}
