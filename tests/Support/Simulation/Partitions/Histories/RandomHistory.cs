using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Partitions.Histories;

/// <summary>
/// A cluster that suffers the faults of an ordinary history and those that are specific to partitions, and must then
/// converge.
/// </summary>
internal static class RandomHistory
{
    /// <summary>Returns a hash of all events, and throws if a checker fails.</summary>
    public static ulong Run(ulong seed, StoreKind store)
    {
        var random = new SeededRandom(seed).Fork((ulong)store + 400);
        var (nodes, leases) = (random.Next(2, 6), random.Next(4, 12));
        using var cluster = new Cluster(new ClusterSetup(seed, store)
        {
            Partitions = random.Pick(1, 3, 5, 8, 13),
            HasKeySource = random.NextBool(0.4),
            MaxPerNode = random.NextBool(0.3) ? random.Next(1, 6) : null,
            DrainTime = random.Pick(0.001, 0.02, 0.3, 1.2),
        });
        for (var node = 0; node < nodes; node++)
            cluster.Schedule(FaultKind.Join, node, after: random.NextBool(0.7) ? 0 : random.Between(0.0, leases));
        var faults = FaultGenerator.Generate(random.Fork(1), store, cluster.Ticks(1), nodes, cluster.Ticks(leases));
        foreach (var fault in faults)
            cluster.History.Schedule(fault);
        for (var events = random.Next(8); events > 0; events--)
            AddEvent(cluster, random, random.Between(0.0, leases), random.Next(nodes));
        var faultsEnd = faults.Select(fault => fault.EndsAt).DefaultIfEmpty().Max() / (double)cluster.Ticks(1);
        cluster.Run(Math.Max(leases + 2, faultsEnd + 0.1));
        cluster.OutlastLostRequests();
        cluster.KeySourceFails = false;
        if (cluster.Available.Count == 0)
            cluster.Start(nodes);
        cluster.Settle();
        return cluster.History.Log.Hash;
    }

    /// <summary>Each event is over within two lease durations.</summary>
    private static void AddEvent(Cluster cluster, SeededRandom random, double at, int node)
    {
        var duration = random.Between(0.05, 2);
        switch (random.Next(cluster.Setup.HasKeySource ? 9 : 6))
        {
            case 0:
                cluster.After(at, $"node {node} enters standby", () => SetStandby(true));
                if (random.NextBool(0.7))
                    cluster.After(at + duration, $"node {node} leaves standby", () => SetStandby(false));
                break;
            case 1 or 2:
                var kind = random.Pick(FaultKind.Crash, FaultKind.Leave, FaultKind.Pause, FaultKind.Partition);
                cluster.After(
                    at, "the planner fails", () => cluster.Schedule(kind, cluster.Planner?.Index ?? node, duration));
                break;
            case 3:
                cluster.Schedule(FaultKind.Leave, node, after: at);
                cluster.Schedule(FaultKind.Join, node, after: at + duration);
                break;
            case 4:
                cluster.Schedule(FaultKind.Join, node, after: at);
                break;
            case 5:
                // An owner that is cut off keeps trusting the leases that the store has lost.
                cluster.Schedule(FaultKind.Partition, node, duration, at);
                cluster.After(at + random.Between(0, 0.3), "the store is wiped", cluster.Wipe);
                break;
            case 6:
                cluster.After(at, "the key source fails", () => cluster.KeySourceFails = true);
                cluster.After(at + duration, "the key source recovers", () => cluster.KeySourceFails = false);
                break;
            default:
                string[] toggled = [.. Enumerable.Range(0, 16).Where(_ => random.NextBool(0.25)).Select(cluster.KeyOf)];
                cluster.After(at, $"added or removed: {string.Join(", ", toggled)}", () =>
                {
                    foreach (var key in toggled)
                    {
                        if (!cluster.Keys.Remove(key))
                            cluster.Keys.Add(key);
                    }
                });
                break;
        }

        void SetStandby(bool isStandby) => cluster.Processes.FindLast(p => p.Index == node)?.SetStandby(isStandby);
    }
}
