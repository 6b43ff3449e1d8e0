namespace AspireElection.Tests.Histories;

/// <summary>
/// Checks the additional (side) elections of processes that share database sessions. Each election has at most one
/// leader unless the store lost its state, its fencing tokens increase, and eventually its highest-priority candidate
/// leads and all of its candidates agree on the leader.
/// </summary>
internal sealed class SideElectionChecker(History history) : Checker(history)
{
    private readonly Dictionary<string, List<long>> _stateLosses = [];

    /// <summary>The key includes the holder, because a record store can repeat a token after a data loss.</summary>
    private readonly Dictionary<Term, long> _grantedAt = [];

    private readonly Dictionary<string, long> _highest = [];

    private IEnumerable<SideNode> AllCandidates => History.Nodes.SelectMany(n => n.Sides);

    public void OnSideGranted(Term term)
    {
        History.Log.Note($"granted {term.Token} of {term.Election}");
        _grantedAt[term] = Now;
    }

    /// <summary>
    /// Records that the store lost acknowledged state of one election, or of all if the name is null.
    /// </summary>
    public void OnStateLost(string? election)
    {
        foreach (var one in History.Elections.Where(e => election is null || e == election))
        {
            History.Log.Note($"the store lost acknowledged state of {one}");
            if (!_stateLosses.TryGetValue(one, out var losses))
                _stateLosses[one] = losses = [];
            losses.Add(Now);
        }
    }

    public void OnSideLeadershipStarted(SideNode node, Leadership held)
    {
        History.Log.Note($"node {node.Node.Index} leads {node.Election} in term {held.Token}");
        var highest = _highest.GetValueOrDefault(node.Election);
        if (held.Token <= highest && !IsExempt(held.Term, long.MinValue) &&
            !(_stateLosses.Count > 0 && History.Server is RecordServer records &&
                records.MayCauseLowToken(held.Token, highest)))
            Fail(
                $"node {node.Node.Index} leads {node.Election} with token {held.Token} after a " +
                $"leader with token {highest}");
        _highest[node.Election] = Math.Max(highest, held.Token);
    }

    public override void Check()
    {
        foreach (var election in History.Elections)
        {
            SideNode? one = null;
            foreach (var node in History.Nodes)
            {
                if (node.FindSide(election) is not { Held: not null, Host.IsRunning: true } side)
                    continue;
                if (one is not null && !AreExempt(one, side))
                    Fail(
                        $"two leaders in {election}: node {one.Node.Index} in term {one.Held!.Token} and node " +
                        $"{node.Index} in term {side.Held.Token}");
                one = side;
            }
        }
    }

    public override string? PendingCondition()
    {
        foreach (var election in History.Elections.Skip(1))
        {
            if (FindDisagreement([.. AllCandidates.Where(s => s.Election == election && s.Node.IsParticipating)])
                is { } problem)
                return $"in {election}, {problem}";
        }

        return null;
    }

    public override void Finish()
    {
        if (PendingCondition() is { } problem)
            Fail($"{(Now - History.Plan.FaultsEndAt) / 1e7:0.0} s after the last fault, {problem}");
    }

    private static string? FindDisagreement(List<SideNode> participants)
    {
        if (participants.Count == 0)
            return null;
        if (participants.Where(s => s.Held is not null).ToList() is not [var leader])
            return $"{participants.Count(s => s.Held is not null)} nodes lead";
        if (participants.Find(s => s.Priority > leader.Priority) is { } better)
            return $"node {leader.Node.Index} leads with priority {leader.Priority}, " +
                $"but node {better.Node.Index} has {better.Priority}";
        return participants.Find(s => s.Candidate.Leader?.Term != leader.Held!.Token) is { } outdated
            ? $"node {outdated.Node.Index} sees term {outdated.Candidate.Leader?.Term}, " +
              $"but node {leader.Node.Index} leads in term {leader.Held!.Token}"
            : null;
    }

    private bool AreExempt(SideNode one, SideNode other)
    {
        var old = GrantedAt(one.Held!.Term) < GrantedAt(other.Held!.Term) ? one : other;
        var trust = History.Plan.LeaseDuration - (History.Plan.Margin ?? History.Plan.LeaseDuration / 10);
        return IsExempt(old.Held!.Term, Now - old.Host.Clock.InTrueTime(trust.Ticks));
    }

    private bool IsExempt(Term term, long notBefore) =>
        _stateLosses.TryGetValue(term.Election, out var losses) &&
            losses.Exists(at => at >= GrantedAt(term) && at >= notBefore);

    private long GrantedAt(Term term) => _grantedAt.GetValueOrDefault(term, Now);
}
