using AspireElection.Stores.Records;

namespace AspireElection.Tests.Histories;

/// <summary>Translates the writes that the record server applies into the events that the checkers verify.</summary>
internal sealed class RecordChanges(History history)
{
    public const string LeaseSuffix = ".lease";
    public const string LeaseKey = History.Election + LeaseSuffix;

    private const string LedgerKey = History.Election + ".ledger";

    private readonly Dictionary<string, long> _sideTokens = [];
    private LedgerContent _ledger = LedgerContent.Empty;

    /// <summary>The stored lease of the main election.</summary>
    public LeaseContent Lease { get; private set; } = LeaseContent.Empty;

    /// <summary>When the holder last wrote the lease, which is when it acquired or renewed it.</summary>
    public long ExtendedAt { get; private set; }

    /// <summary>When the lease was last released, or its reservation passed to another candidate.</summary>
    public long ReservedAt { get; private set; }

    /// <summary>When the first entry of the queue last changed.</summary>
    public long NextSince { get; private set; }

    /// <summary>The lease duration on the fastest clock, in true time.</summary>
    public long ShortestLease { get; } =
        (long)(history.Plan.LeaseDuration.Ticks / history.Plan.Nodes.Max(node => node.Rate));

    public void OnApplied(RecordWrite write)
    {
        if (write.Key == LedgerKey)
            OnLedgerApplied(RecordFormat.Parse<LedgerContent>(write.Value)!.Content);
        else if (write.Key == LeaseKey)
            OnLeaseApplied(write, write.Lease!);
        else if (write.Lease?.Term is { } term && _sideTokens.GetValueOrDefault(write.Key) != term.Token)
        {
            _sideTokens[write.Key] = term.Token;
            history.SideChecker?.OnSideGranted(
                new Term(write.Key[..^LeaseSuffix.Length], new CandidateId(term.NodeId, term.Incarnation), term.Token));
        }
    }

    public void OnWiped()
    {
        (Lease, _ledger) = (LeaseContent.Empty, LedgerContent.Empty);
        _sideTokens.Clear();
        history.OnLedgerLost();
    }

    private void OnLeaseApplied(RecordWrite write, LeaseContent lease)
    {
        var (before, now) = (Lease, history.Time.Now);
        history.OnLeaseRecordChanging(write, before);
        Lease = lease;
        if (!before.Queue.Take(1).SequenceEqual(lease.Queue.Take(1)))
            NextSince = now;
        if (lease.Term is not { } term)
            return;
        if (term.Released)
        {
            if (before.Term is not { Released: true } || before.Term.Successor != term.Successor)
                ReservedAt = now;
            if (before.Term is { Released: false })
                history.OnReleased(term.Token);
        }
        else if (RecordAdapter.IsAcquisition(before, lease))
        {
            ExtendedAt = now;
            history.OnGranted(new CandidateId(term.NodeId, term.Incarnation).ToString(), term.Token, write.SeenTokens);
        }
        else if (before.Queue.SequenceEqual(lease.Queue))
        {
            ExtendedAt = now;
        }
    }

    private void OnLedgerApplied(LedgerContent ledger)
    {
        var before = _ledger;
        _ledger = ledger;
        var term = new Term(History.Election, new CandidateId(ledger.NodeId, ledger.Incarnation), ledger.Token);
        foreach (var (key, value) in ledger.Values.Where(v => before.Values.GetValueOrDefault(v.Key) != v.Value))
            history.OnLedgerWrite(term, key, value);
    }
}
