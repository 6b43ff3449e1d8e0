namespace AspireElection.Tests.Histories;

/// <summary>
/// Generates the faults of a simulated history. Each history uses only a few kinds of fault, so that a failing seed
/// points to a cause.
/// </summary>
internal static class FaultGenerator
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;

    /// <summary>The kinds of fault that all stores share. The later ones have separate generators.</summary>
    private static readonly FaultKind[] s_kinds =
        [.. Enum.GetValues<FaultKind>().Where(k => k < FaultKind.SlowSession)];

    public static List<Fault> Generate(SeededRandom random, StoreKind store, long leaseTicks, int nodes, long until)
    {
        var kinds = Enumerable.Range(0, random.Next(1, 6))
            .Select(_ => KindForStore(store, s_kinds[random.Next(s_kinds.Length)]))
            .Distinct()
            .ToArray();
        var faults = new List<Fault>();
        var count = random.NextBool(0.05) ? 0 : 1 + random.Next((int)(until / leaseTicks));
        for (var i = 0; i < count; i++)
        {
            var fault =
                GenerateFault(random, random.Pick<FaultKind>(kinds), leaseTicks, nodes, random.NextInt64(until));
            faults.Add(fault);
            // Follow a network delay with a partition, so that the leader has only delayed responses to rely on.
            if (fault.Kind == FaultKind.Delay && random.NextBool(0.5))
                faults.Add(new Fault(
                    FaultKind.Partition,
                    fault.At + random.NextInt64(fault.Duration),
                    2 * leaseTicks,
                    fault.Nodes,
                    BuffersMessages: random.NextBool(0.5)));
        }

        for (var i = random.NextBool(0.2) ? random.Next(1, 4) : 0; i > 0; i--)
            faults.AddRange(SlowTakeover(random, leaseTicks, nodes, random.NextInt64(until)));
        return [.. faults.OrderBy(f => f.At)];
    }

    /// <summary>A handover under network delay, followed by a partition that may isolate the new leader.</summary>
    private static IEnumerable<Fault> SlowTakeover(SeededRandom random, long leaseTicks, int nodes, long at) =>
    [
        new Fault(FaultKind.Delay, at, leaseTicks / 2, (1 << nodes) - 1, Amount: leaseTicks / 3),
        new Fault(FaultKind.Resign, at + leaseTicks / 20),
        new Fault(
            FaultKind.Partition,
            at + (long)(leaseTicks * random.Between(0.2, 0.7)),
            2 * leaseTicks,
            1 + random.Next((1 << nodes) - 2)),
    ];

    /// <summary>
    /// Delays a lease release for several lease durations while leadership rotates, so that the release may arrive in a
    /// later term of the same node.
    /// </summary>
    public static IEnumerable<Fault> LateRelease(SeededRandom random, long leaseTicks, int nodes, long at) =>
        !random.NextBool(0.05) ? [] :
        [
            new Fault(FaultKind.Delay, at, leaseTicks / 20, (1 << nodes) - 1, Amount: 4 * leaseTicks),
            new Fault(FaultKind.Resign, at + 1),
            new Fault(FaultKind.Resign, at + (leaseTicks * 3 / 2)),
            new Fault(FaultKind.Resign, at + (4 * leaseTicks)),
        ];

    /// <summary>
    /// Substitutes fault kinds that do not apply to the store. Only PostgreSQL has sessions to end. It is never wiped,
    /// because deleting its rows under a live leader hides that leader until the next term, and recovery from this is
    /// not guaranteed.
    /// </summary>
    private static FaultKind KindForStore(StoreKind store, FaultKind kind) => (store, kind) switch
    {
        (StoreKind.Session, FaultKind.StoreWipe) => FaultKind.EndSession,
        (not StoreKind.Session, FaultKind.EndSession) => FaultKind.StoreWipe,
        _ => kind,
    };

    /// <summary>
    /// Generates the faults specific to shared sessions: a terminated session, a slow session and a locked election
    /// row.
    /// </summary>
    public static IEnumerable<Fault> GenerateSessionFaults(
        SeededRandom random, long leaseTicks, int nodes, int elections, long until)
    {
        for (var i = random.NextBool(0.5) ? random.Next(1, 6) : 0; i > 0; i--)
        {
            var at = random.NextInt64(until);
            var window = random.Pick(leaseTicks / 10, leaseTicks / 3, leaseTicks, leaseTicks * 2);
            yield return random.Next(4) switch
            {
                0 => new Fault(FaultKind.SlowSession, at, window),
                1 => new Fault(FaultKind.RowLock, at, window, Amount: random.Next(elections)),
                _ => new Fault(FaultKind.EndSession, at),
            };
        }

        // A partitioned leader does not learn that a database restart dropped all locks, so its successor must wait
        // until that leader's trust window ends.
        if (random.NextBool(0.15))
        {
            var at = random.NextInt64(until);
            yield return new Fault(
                FaultKind.Partition,
                at,
                2 * leaseTicks,
                1 + random.Next((1 << nodes) - 1),
                BuffersMessages: random.NextBool(0.5));
            yield return new Fault(
                random.Pick(FaultKind.StoreRestart, FaultKind.StoreRestartEmpty),
                at + random.NextInt64(leaseTicks),
                TimeSpan.TicksPerMillisecond);
        }
    }

    /// <summary>
    /// Generates the faults under which a lease must outlive its database session: a server that cannot record
    /// renewals, and a session that ends while its leader is partitioned, perhaps as the server's clock steps.
    /// </summary>
    public static IEnumerable<Fault> GenerateExpiryFaults(SeededRandom random, long leaseTicks, int nodes, long until)
    {
        if (random.NextBool(0.25))
        {
            var kind = random.Pick(FaultKind.TableLock, FaultKind.ReadOnlyServer);
            yield return new Fault(kind, random.NextInt64(until), random.Pick(leaseTicks / 3, leaseTicks * 2));
        }

        if (!random.NextBool(0.4))
            yield break;

        var at = random.NextInt64(until);
        yield return new Fault(FaultKind.Partition, at, 2 * leaseTicks, 1 + random.Next((1 << nodes) - 1));
        yield return new Fault(FaultKind.EndSession, at + random.NextInt64(leaseTicks / 3));
        if (random.NextBool(0.5))
        {
            var step = random.Pick(leaseTicks / 2, leaseTicks, TimeSpan.TicksPerHour) * random.Pick(1, 1, -1);
            yield return new Fault(FaultKind.ServerWallStep, at + random.NextInt64(leaseTicks / 3), Amount: step);
        }
    }

    /// <summary>
    /// Generates the faults specific to record stores: writes that wait for a lock while reads pass, a driver that
    /// repeats writes, and conflicts without a cause.
    /// </summary>
    public static IEnumerable<Fault> GenerateRecordFaults(SeededRandom random, long leaseTicks, int nodes, long until)
    {
        for (var i = random.NextBool(0.5) ? random.Next(1, 5) : 0; i > 0; i--)
        {
            var at = random.NextInt64(until);
            var window = random.Pick(leaseTicks / 10, leaseTicks / 3, leaseTicks, leaseTicks * 2);
            var kind = random.Pick(FaultKind.SlowWrites, FaultKind.RepeatedWrites, FaultKind.SpuriousConflicts);
            yield return kind == FaultKind.SlowWrites
                ? new Fault(kind, at, window, Amount: random.Pick(leaseTicks / 10, leaseTicks / 3, leaseTicks))
                : new Fault(kind, at, window, Probability: random.Pick(0.1, 0.5, 1));
            if (random.NextBool(0.5))
                yield return new Fault(FaultKind.Resign, at + random.NextInt64(window));
        }

        // A new priority cancels a campaign, here while its request for a released lease may be in flight.
        if (random.NextBool(0.15))
        {
            var at = random.NextInt64(until);
            yield return new Fault(FaultKind.Resign, at);
            yield return new Fault(FaultKind.SlowWrites, at + (20 * Millisecond), leaseTicks / 10, Amount: leaseTicks);
            yield return new Fault(
                FaultKind.Priority, at + (leaseTicks / 10), 0, (1 << nodes) - 1, Amount: random.Pick(1, 2));
        }
    }

    /// <summary>Fills the thread pools of all nodes for a while, whichever other faults are active then.</summary>
    public static IEnumerable<Fault> GenerateBusyPool(SeededRandom random, long leaseTicks, int nodes, long until)
    {
        if (!random.NextBool(0.25))
            yield break;

        var at = random.NextInt64(until / 2);
        var duration = Math.Min(until - at, random.Pick(2 * leaseTicks, 5 * leaseTicks, until));
        yield return new Fault(FaultKind.BusyPool, at, duration, (1 << nodes) - 1);
    }

    private static Fault GenerateFault(SeededRandom random, FaultKind kind, long leaseTicks, int nodes, long at)
    {
        var oneNode = 1 << random.Next(nodes);
        var someNodes = random.NextBool(0.5) ? oneNode : 1 + random.Next((1 << nodes) - 1);
        var window = random.Pick(leaseTicks / 10, leaseTicks / 3, leaseTicks, leaseTicks * 2, leaseTicks * 4);
        return kind switch
        {
            FaultKind.Delay => new Fault(
                kind,
                at,
                window,
                someNodes,
                Amount: random.Pick(5 * Millisecond, leaseTicks / 10, leaseTicks / 3, leaseTicks)),
            FaultKind.LostRequests or FaultKind.LostReplies or FaultKind.LostNotifications or FaultKind.Errors =>
                new Fault(kind, at, window, someNodes, Amount: leaseTicks, Probability: random.Pick(0.1, 0.5, 0.9)),
            FaultKind.Partition or FaultKind.PartitionOfRequests or FaultKind.PartitionOfReplies =>
                new Fault(kind, at, window, someNodes, BuffersMessages: random.NextBool(0.5)),
            FaultKind.Pause => new Fault(
                kind,
                at,
                random.Pick(Millisecond, 20 * Millisecond, leaseTicks / 5, leaseTicks, 2 * leaseTicks),
                oneNode),
            FaultKind.Suspend =>
                new Fault(kind, at, random.Pick(leaseTicks / 2, leaseTicks, 2 * leaseTicks, 5 * leaseTicks), oneNode),
            FaultKind.WallStep =>
                new Fault(kind, at, 0, oneNode, Amount: random.Between(-36_000_000_000L, 36_000_000_000L)),
            FaultKind.Crash =>
                new Fault(kind, at, random.Pick(0, leaseTicks / 10, leaseTicks, 3 * leaseTicks), oneNode),
            FaultKind.Priority => new Fault(kind, at, 0, oneNode, Amount: random.Pick(-5, 0, 5, 10, 20)),
            FaultKind.Join or FaultKind.Leave or FaultKind.Cut => new Fault(kind, at, 0, oneNode),
            FaultKind.StoreHang =>
                new Fault(kind, at, random.Pick(leaseTicks / 10, leaseTicks / 3, leaseTicks, 2 * leaseTicks)),
            FaultKind.StoreRestart or FaultKind.StoreRestartEmpty =>
                new Fault(kind, at, random.Pick(Millisecond, leaseTicks / 10, leaseTicks / 2, 2 * leaseTicks)),
            _ => new Fault(kind, at),
        };
    }
}
