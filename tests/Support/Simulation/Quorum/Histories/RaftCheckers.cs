using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Quorum.Histories;

/// <summary>Checks the safety properties in figure 3 of the Raft paper, plus those of the lease.</summary>
internal sealed class RaftCheckers(RaftHistory history)
{
    private readonly Dictionary<long, int> _leaders = [];
    private readonly Dictionary<(long Index, long Term), (long PreviousTerm, EntryKind Kind, byte[] Data)> _entries =
        [];
    private readonly Dictionary<long, (long Term, long CommittedIn, ulong State)> _committed = [];
    private long _lastCommitted;
    private long _lastTrusted;
    private long _trustedSince;
    private int _trusted = -1;
    private long _vacantSince;

    /// <summary>
    /// The longest allowed time without a leader in a calm history (one without crashes or partitions). It covers
    /// several failed campaigns; the lease duration is thirty times longer.
    /// </summary>
    private const long MaxVacancy = 2_000 * RaftPlan.Ms;

    public long LastAcknowledged { get; private set; }

    public int LeadershipCount { get; private set; }

    public long Commits => _lastCommitted;

    public int Reads { get; private set; }

    /// <summary>
    /// The longest time without a leader. Measured only in calm histories (those without crashes or partitions).
    /// </summary>
    public long LongestVacancy { get; private set; }

    /// <summary>When the last leader acquired the lease.</summary>
    public long SettledAt => _trustedSince;

    /// <summary>Election safety: at most one leader in a term.</summary>
    public void CheckElectionSafety(RaftNode node)
    {
        if (node.Raft.Role == RaftRole.Leader && !_leaders.TryAdd(node.Raft.Term, node.Index) &&
            _leaders[node.Raft.Term] != node.Index)
            throw new RaftFailure(
                "ElectionSafety", $"{Id(_leaders[node.Raft.Term])} and {node.Plan.Id} lead term {node.Raft.Term}");
    }

    public void OnStored(RaftNode node, Ready ready)
    {
        CheckLogMatching(node, ready);
        if (ready.Entries is [.., { Kind: EntryKind.Leader } first] && first.Term == node.Raft.Term &&
            node.Raft.Role == RaftRole.Leader)
            CheckLeaderCompleteness(node, first.Term);
    }

    /// <summary>State machine safety: no two peers apply different entries at the same index.</summary>
    public void OnApplied(RaftNode node, LogEntry entry, ulong state)
    {
        if (!_committed.TryAdd(entry.Index, (entry.Term, node.Raft.Term, state)))
            CheckState(node, entry.Index, state);
        _lastCommitted = Math.Max(_lastCommitted, entry.Index);
    }

    public void OnRestored(RaftNode node, long index, ulong state) => CheckState(node, index, state);

    public void OnAcknowledged(LogEntry entry) => LastAcknowledged = Math.Max(LastAcknowledged, entry.Index);

    /// <summary>A read must observe every write that was acknowledged before it started.</summary>
    public void CheckRead(RaftNode node, long minIndex, long readIndex)
    {
        Reads++;
        if (readIndex < minIndex)
            throw new RaftFailure(
                "StaleRead",
                $"{node.Plan.Id} read at index {readIndex}, but index {minIndex} was already acknowledged");
    }

    /// <summary>Lease safety: in true (simulated) time, the trust windows of two peers never overlap.</summary>
    public void OnLeaseAcquired(RaftNode node, long term)
    {
        foreach (var other in history.Nodes)
        {
            if (other != node && other.IsInTrustWindow)
                throw new RaftFailure(
                    "LeaseSafety",
                    $"{node.Plan.Id} leads term {term} while {other.Plan.Id} still trusts term " +
                    $"{other.Candidate.Term} for another {(other.Candidate.TrueTrustEnd - history.Now) / 1e4:0.0} ms");
        }

        if (term <= _lastTrusted)
            throw new RaftFailure("TokensGrow", $"{node.Plan.Id} leads term {term} after term {_lastTrusted}");
        _lastTrusted = term;
        _trusted = node.Index;
        _trustedSince = history.Now;
        LeadershipCount++;
    }

    /// <summary>A peer that released a term is never notified that the term was renewed.</summary>
    public static void CheckEvent(RaftNode node, RaftEvent raftEvent, long released)
    {
        if (raftEvent is RoundConfirmed round && round.Term <= released)
            throw new RaftFailure(
                "ReleasedTerm",
                $"{node.Plan.Id} was notified of a renewal of term {round.Term}, which it had released");
    }

    /// <summary>
    /// Checks that without crashes or partitions, a waiting candidate acquires a released lease without waiting for it
    /// to expire.
    /// </summary>
    public void CheckVacancy()
    {
        if (history.Nodes.Any(n => n.IsInTrustWindow) ||
            !history.Nodes.Any(n => n.IsUp && n.Candidate.IsCampaigning && n.Raft.IsEligible))
        {
            _vacantSince = history.Now;
            return;
        }

        LongestVacancy = Math.Max(LongestVacancy, history.Now - _vacantSince);
        if (LongestVacancy > MaxVacancy)
            throw new RaftFailure(
                "Vacancy", $"no leader since {_vacantSince / 1e4:0.0} ms although a candidate is waiting");
    }

    public void Finish()
    {
        var leaders = history.Nodes.Where(n => n.IsInTrustWindow).ToArray();
        var candidates =
            history.Nodes.Where(n => n.Candidate.WantsToLead && (n.Raft.IsEligible || n.IsInTrustWindow)).ToArray();
        if (candidates.Length == 0)
            return;
        if (leaders.Length != 1)
            throw new RaftFailure("Liveness", $"{leaders.Length} leaders at the end");
        var leader = leaders[0];
        // No lease expires in a calm history (one without crashes or partitions), and a leader does not yield to a
        // higher-priority candidate within its first lease duration.
        if (history.Plan.IsCalm)
            return;
        if (candidates.Any(n => n.Candidate.Priority > leader.Candidate.Priority))
            throw new RaftFailure(
                "Liveness", $"{leader.Plan.Id} leads at the end although a better candidate is waiting");
        if (_trusted != leader.Index || history.Now - _trustedSince < 1500 * RaftPlan.Ms)
            throw new RaftFailure(
                "Liveness", $"{leader.Plan.Id} has led for only {(history.Now - _trustedSince) / 1e4:0.0} ms");
        foreach (var node in history.Nodes)
        {
            // The latest writes may still be in flight, so a peer may lag slightly behind the commit index.
            if (node.Machine.Applied < _lastCommitted - 30)
                throw new RaftFailure(
                    "Liveness", $"{node.Plan.Id} has applied {node.Machine.Applied} of {_lastCommitted}");
        }

        CheckLeaderCompleteness(leader, long.MaxValue);
    }

    /// <summary>
    /// Log matching: entries with the same index and term are identical and have the same predecessor, so the logs
    /// match up to that index.
    /// </summary>
    private void CheckLogMatching(RaftNode node, Ready ready)
    {
        var previous = ready.TruncateFrom is { } cut ? node.Disk.TermAt(cut - 1) : null;
        foreach (var entry in ready.Entries)
        {
            if (previous is not { } before)
                throw new RaftFailure(
                    "LogMatching", $"{node.Plan.Id} stores {entry.Index} without the entry before it");
            if (before > entry.Term)
                throw new RaftFailure(
                    "LogMatching",
                    $"{node.Plan.Id} stores {entry.Index} of term {entry.Term} after an entry of term {before}");
            var (seenBefore, kind, data) = _entries.TryGetValue((entry.Index, entry.Term), out var known)
                ? known
                : _entries[(entry.Index, entry.Term)] = (before, entry.Kind, entry.Data);
            if (seenBefore != before || kind != entry.Kind || !data.AsSpan().SequenceEqual(entry.Data))
                throw new RaftFailure(
                    "LogMatching",
                    $"{node.Plan.Id} stores an entry {entry.Index} of term {entry.Term} that differs " +
                    "from one seen earlier");
            previous = entry.Term;
        }
    }

    /// <summary>
    /// Leader completeness: a leader's log contains every entry committed in earlier terms. What counts is the term in
    /// which an entry was committed, because a stalled leader may have won between the entry's own term and that one.
    /// </summary>
    private void CheckLeaderCompleteness(RaftNode node, long leaderTerm)
    {
        for (var index = (node.Disk.Snapshot?.Index ?? 0) + 1; index <= _lastCommitted; index++)
        {
            if (_committed.TryGetValue(index, out var entry) && entry.CommittedIn < leaderTerm &&
                node.Disk.TermAt(index) != entry.Term)
                throw new RaftFailure(
                    "LeaderCompleteness",
                    $"{node.Plan.Id} leads term {leaderTerm} without entry {index} of term {entry.Term}, " +
                    "which is committed");
        }
    }

    private void CheckState(RaftNode node, long index, ulong state)
    {
        if (_committed.TryGetValue(index, out var known) && known.State != state)
            throw new RaftFailure(
                "StateMachineSafety",
                $"{node.Plan.Id} has a state at index {index} that differs from the one applied earlier");
    }

    private string Id(int node) => history.Plan.Nodes[node].Id;
}
