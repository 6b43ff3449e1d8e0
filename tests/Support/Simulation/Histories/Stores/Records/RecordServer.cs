using AspireElection.Stores.Records;

namespace AspireElection.Tests.Histories;

/// <summary>
/// A simulated key-value server with compare-and-swap and no election logic. It parses the records only to report their
/// changes to the checkers.
/// </summary>
internal sealed class RecordServer(History history, double rate, SeededRandom random) : Server(history, rate)
{
    private readonly Dictionary<string, StoredRecord> _records = [];
    private long _versions;

    public RecordChanges Changes { get; } = new(history);

    /// <summary>The longest time that a node has waited for the server's time, which makes its estimate late.</summary>
    public long SlowestTimeRequest { get; set; }

    /// <summary>The lease lasts until the node with the fastest clock could have counted it down.</summary>
    public override long? RemainingLease(Term term)
    {
        if (Changes.Lease.Term is not { Released: false } held || held.Token != term.Token ||
            new CandidateId(held.NodeId, held.Incarnation) != term.Candidate)
            return null;
        var left = Changes.ExtendedAt + Changes.ShortestLease - History.Time.Now;
        return left > 0 ? left : null;
    }

    /// <summary>
    /// Whether the nodes' clocks can explain a token that is not above the highest one after a data loss. Without the
    /// server's time, a node uses its wall clock. With it, the estimates of two nodes differ by up to a second for each
    /// rounding, plus the duration of the request and the drift since then.
    /// </summary>
    public bool MayCauseLowToken(long token, long highest)
    {
        var plan = History.Plan;
        if (!plan.HasServerTime)
            return !plan.WallClocksAgree;
        double[] rates = [plan.ServerRate, .. plan.Nodes.Select(node => node.Rate)];
        var error = (2 * TimeSpan.TicksPerSecond) + (SlowestTimeRequest * rates.Max()) +
            ((rates.Max() - rates.Min()) * History.Time.Now);
        return token > highest - (error / TimeSpan.TicksPerMicrosecond);
    }

    public override IElectionStore CreateClient(Connection connection) =>
        new RecordNodeStore(this, connection, random.Fork(random.NextBits()));

    public StoredRecord? Read(string key) => _records.GetValueOrDefault(key);

    /// <summary>Executes a conditional write, which active faults may delay or refuse.</summary>
    public void Write(RecordWrite write, IResponder<string?> responder)
    {
        if (FindActive(FaultKind.SlowWrites) is { } slow)
            History.Time.After(random.NextInt64(slow.Amount), () => Serve(Execute));
        else
            Execute();

        void Execute() => responder.Respond(Strikes(FaultKind.SpuriousConflicts) ? null : TryApply(write));
    }

    /// <summary>Draws whether an active fault of this kind affects the current request.</summary>
    public bool Strikes(FaultKind kind) => FindActive(kind) is { } fault && random.NextBool(fault.Probability);

    public override void Wipe()
    {
        History.RecordStateLoss("all records deleted", notified: false, losesTerm: true);
        History.SideChecker?.OnStateLost(null);
        _records.Clear();
        Changes.OnWiped();
    }

    public override void OnDisconnected(Connection connection)
    {
    }

    protected override void OnStopped(bool losesData)
    {
        if (losesData)
            Wipe();
    }

    private Fault? FindActive(FaultKind kind) => History.ActiveFaults.Find(fault => fault.Kind == kind);

    private string? TryApply(RecordWrite write)
    {
        if (Read(write.Key)?.Version != write.ExpectedVersion)
            return null;
        var stored = _records[write.Key] = new StoredRecord(write.Value, $"v{++_versions}");
        Changes.OnApplied(write);
        return stored.Version;
    }
}

/// <summary>A conditional write, with what its sender knew when it sent it.</summary>
/// <param name="Key">The key of the record.</param>
/// <param name="Value">The new value.</param>
/// <param name="ExpectedVersion">The condition.</param>
/// <param name="Host">The sender.</param>
/// <param name="Lease">The parsed value, if it is a lease record.</param>
/// <param name="SeenTokens">For an acquisition, the tokens of all terms that the sender had read or written.</param>
internal sealed record RecordWrite(
    string Key, string Value, string? ExpectedVersion, Host Host, LeaseContent? Lease, IReadOnlyList<long> SeenTokens);
