using AspireElection.Conformance;
using AspireElection.Stores.Quorum;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Quorum;

/// <summary>Runs the store conformance suite against three peers, which are handed to the tests in rotation.</summary>
[Suite(TestSuite.Slow)]
public sealed class QuorumConformance : StoreConformance<QuorumStore>
{
    private readonly Dictionary<(string Election, long RequestedToken), Grant> _granted = [];
    private readonly Dictionary<string, (IElectionStore Store, Term Term, long RequestedToken)> _holds = [];
    private readonly SemaphoreSlim _granting = new(1);
    private PeersInProcess _peers = null!;
    private int _created;

    /// <summary>A peer immediately releases a term that it won but could not grant to its candidate.</summary>
    protected override bool ReclaimsOrphans => false;

    /// <summary>Observers are notified of a release a full voting round before the next grant.</summary>
    protected override bool ReportsReleaseInGrant => false;

    /// <summary>
    /// A quorum leader waits briefly for its peers to report their candidates, and then chooses a successor among those
    /// it knows.
    /// </summary>
    protected override TimeSpan ReservationDuration => TimeSpan.FromMilliseconds(50);

    /// <summary><see cref="Protocol.AbandonedTermTests"/> has the sequence of messages.</summary>
    private protected override bool RivalsCanEndNewTerm => true;

    public override async ValueTask InitializeAsync() => _peers = await PeersInProcess.StartAsync(3);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await _peers.DisposeAsync();
        _granting.Dispose();
    }

    [Fact]
    public async Task The_applications_values_leave_room_for_job_states()
    {
        var store = await OpenStoreAsync();
        var grant = await Acquire(store, CreateCandidacy("node-1"));

        await FullLedger.AssertJobStatesStillFitAsync<StoreUnavailableException>(store, grant.Term);
    }

    protected override Task<QuorumStore> CreateStoreAsync() =>
        Task.FromResult(_peers.Stores[_created++ % _peers.Stores.Count]);

    protected override async Task<int> CountWaitingAsync(string election) =>
        (await Task.WhenAll(_peers.Stores.Select(s => s.CountWaitingAsync(election)))).Sum();

    /// <summary>
    /// Only the leader can write to the ledger, so a term that a test made up is mapped to a real term of its
    /// candidate, after the previous term is released.
    /// </summary>
    protected override async ValueTask<Term> GetWritableTermAsync(IElectionStore store, Term syntheticTerm)
    {
        await _granting.WaitAsync();
        try
        {
            var held = _holds.GetValueOrDefault(syntheticTerm.Election);
            if (_granted.TryGetValue((syntheticTerm.Election, syntheticTerm.Token), out var known))
                return syntheticTerm with { Token = known.Term.Token };
            if (held.Term is not null && held.RequestedToken > syntheticTerm.Token)
                return syntheticTerm with { Token = held.Term.Token - 1 };
            if (held.Term is not null)
                await Release(held.Store, held.Term);
            var grant = await Acquire(store, new Candidacy(syntheticTerm.Election, syntheticTerm.Candidate, LongLease));
            _granted[(syntheticTerm.Election, syntheticTerm.Token)] = grant;
            _holds[syntheticTerm.Election] = (store, grant.Term, syntheticTerm.Token);
            return grant.Term;
        }
        finally
        {
            _granting.Release();
        }
    }
}
