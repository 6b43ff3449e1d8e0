namespace AspireElection.Tests.Histories;

/// <summary>Applies each kind of fault to the simulation when it starts, and reverts it when it ends.</summary>
internal static class FaultActions
{
    public static void Start(History history, Fault fault)
    {
        switch (fault.Kind)
        {
            case FaultKind.StoreHang:
                history.Server.Hang(fault.Duration);
                break;
            case FaultKind.StoreRestart or FaultKind.StoreRestartEmpty:
                if (history.Server.IsUp)
                    history.Server.Stop(fault.Kind == FaultKind.StoreRestartEmpty);
                break;
            case FaultKind.StoreWipe:
                history.Server.Wipe();
                break;
            case FaultKind.EndSession:
                history.Server.TerminateHolderSession();
                break;
            case FaultKind.SlowSession:
                history.Server.SlowSession(fault.Duration);
                break;
            case FaultKind.RowLock:
                history.Server.LockRow(history.Elections.ElementAt((int)fault.Amount));
                break;
            case FaultKind.SlowWrites or FaultKind.RepeatedWrites or FaultKind.SpuriousConflicts:
                // The record server looks these up among the active faults.
                break;
            case FaultKind.TableLock or FaultKind.ReadOnlyServer:
                // The session server looks these up among the active faults.
                break;
            case FaultKind.ServerWallStep:
                ((SessionServer)history.Server).StepWallClock(fault.Amount);
                break;
            case FaultKind.BusyPool:
                // The nodes look it up among the active faults.
                break;
            case FaultKind.Resign:
                foreach (var leader in history.Nodes.Where(n => n.CurrentPeriod is not null))
                    leader.Resign();
                foreach (var side in history.Nodes.SelectMany(n => n.Sides).Where(s => s.Held is not null))
                    side.Resign();
                break;
            default:
                foreach (var node in history.Nodes.Where(n => fault.Affects(n.Index)))
                    Start(node, fault);
                break;
        }
    }

    public static void End(History history, Fault fault)
    {
        if (fault.Kind is FaultKind.StoreRestart or FaultKind.StoreRestartEmpty && !history.Server.IsUp)
            history.Server.Start();
        if (fault.Kind == FaultKind.RowLock)
            history.Server.LockRow(null);
        foreach (var node in history.Nodes.Where(n => fault.Affects(n.Index)))
        {
            if (fault.Kind == FaultKind.Crash)
                node.Start();
            else if (IsNetworkFault(fault.Kind))
            {
                node.Connection?.Conditions.End(fault, history.Time.Now);
                node.RegisterConnection?.Conditions.End(fault, history.Time.Now);
            }
        }
    }

    /// <summary>Applies the active network faults to the connections of a newly started process.</summary>
    public static void ApplyActiveFaults(History history, Node node)
    {
        foreach (var fault in history.ActiveFaults)
        {
            if (fault.Affects(node.Index) && IsNetworkFault(fault.Kind))
                ApplyToConnections(node, fault);
        }
    }

    private static void Start(Node node, Fault fault)
    {
        switch (fault.Kind)
        {
            case FaultKind.Cut:
                node.Connection?.Break();
                break;
            case FaultKind.Pause:
                node.Host?.Pause(fault.Duration);
                break;
            case FaultKind.Suspend:
                node.Host?.Suspend(fault.Duration);
                break;
            case FaultKind.WallStep:
                node.StepWallClock(fault.Amount);
                break;
            case FaultKind.Crash:
                node.Crash();
                break;
            case FaultKind.Priority:
                node.Priority = (int)fault.Amount;
                break;
            case FaultKind.Join:
                node.Start();
                break;
            case FaultKind.Leave:
                node.Leave();
                break;
            default:
                ApplyToConnections(node, fault);
                break;
        }
    }

    private static void ApplyToConnections(Node node, Fault fault)
    {
        node.Connection?.Conditions.Start(fault);
        if (fault.Kind is FaultKind.Delay or FaultKind.LostReplies)
            node.RegisterConnection?.Conditions.Start(fault);
    }

    private static bool IsNetworkFault(FaultKind kind) =>
        kind is FaultKind.Delay or FaultKind.LostRequests or FaultKind.LostReplies
            or FaultKind.LostNotifications or FaultKind.Errors or FaultKind.Partition or FaultKind.PartitionOfRequests
            or FaultKind.PartitionOfReplies;
}
