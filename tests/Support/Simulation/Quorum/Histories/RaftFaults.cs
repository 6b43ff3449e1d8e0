namespace AspireElection.Tests.Quorum.Histories;

/// <summary>Injects faults into the Raft simulation and schedules their end.</summary>
internal static class RaftFaults
{
    public static void Inject(RaftHistory history, RaftFault fault)
    {
        // Most faults target the leader, because a follower's failure has little effect.
        var node = fault.Node >= 0
            ? history.Nodes[fault.Node]
            : history.Nodes.FirstOrDefault(n => n.IsInTrustWindow) ?? history.Nodes[0];
        var end = Math.Min(history.Now + fault.Duration, RaftPlan.FaultsEnd);
        history.Note(node.Index, fault.ToString());
        switch (fault.Kind)
        {
            case RaftFaultKind.Crash:
                node.Crash();
                history.At(end, node.Start);
                break;
            case RaftFaultKind.Pause:
                node.PauseUntil(end);
                break;
            case RaftFaultKind.Partition:
                var side = fault.Node < 0 ? 1L << node.Index : fault.Value;
                Cut(history, (from, to) => ((side >> from) & 1) != ((side >> to) & 1), end);
                break;
            case RaftFaultKind.OneWay:
                Cut(history, (from, to) => from == node.Index || (fault.Value == 0 && to == 0), end);
                break;
            case RaftFaultKind.Slow:
                node.SlowUntil(end, fault.Value);
                break;
            case RaftFaultKind.NoRenewals:
                node.Candidate.PauseUntil(end);
                break;
            case RaftFaultKind.Resign:
                node.Do(now => node.Candidate.Resign(now, holdOff: true));
                break;
            case RaftFaultKind.Leave:
                node.Do(now => node.Candidate.Leave(now));
                history.At(end, () => node.Do(now => node.Candidate.Return(now)));
                break;
            case RaftFaultKind.Priority:
                node.Do(now => node.Candidate.SetPriority(now, (int)fault.Value));
                break;
            case RaftFaultKind.MakeEligible:
                PromotePeers(history, fault, tries: 20);
                break;
        }
    }

    private static void Cut(RaftHistory history, Func<int, int, bool> isCut, long until)
    {
        var cut =
            (from f in Enumerable
                .Range(0, history.Nodes.Count)
             from t in Enumerable
                    .Range(0, history.Nodes.Count)
             where f != t && isCut(f, t)
             select (f, t))
                .ToArray();
        foreach (var (from, to) in cut)
            history.Network.Cut(from, to, 1);
        history.At(until, () => Array.ForEach(cut, c => history.Network.Cut(c.f, c.t, -1)));
    }

    /// <summary>
    /// Repeatedly requests the current leader to promote the remaining peers to voters, one at a time.
    /// </summary>
    private static void PromotePeers(RaftHistory history, RaftFault fault, int tries)
    {
        history.Nodes.FirstOrDefault(n => n.IsInTrustWindow)?.MakeEligible();
        if (tries > 0 && history.AreFaultsActive)
            history.At(history.Now + (fault.Duration / 20), () => PromotePeers(history, fault, tries - 1));
    }
}
