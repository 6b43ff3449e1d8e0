namespace AspireElection.Tests.Histories;

/// <summary>
/// Generates the plan (nodes, timing and faults) of a simulated history from a seed. Most plans are small; some have
/// five nodes or last sixty lease durations.
/// </summary>
internal static class PlanGenerator
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;

    public static Plan Generate(ulong seed, StoreKind kind, WorldMutant mutant, bool failsOverOnDisconnect = false)
    {
        var random = new SeededRandom(seed).Fork((ulong)kind + 1);
        var leaseDuration = TimeSpan.FromMilliseconds(random.Pick(300, 500, 1000, 2000, 10_000));
        // etcd leases are whole seconds, with a minimum of two.
        if (kind == StoreKind.Queue && leaseDuration < TimeSpan.FromSeconds(2))
            leaseDuration = TimeSpan.FromSeconds(leaseDuration < TimeSpan.FromSeconds(1) ? 2 : 3);
        var hasWideDrift = random.NextBool(0.3);
        var (slowest, fastest) = hasWideDrift ? (0.81, 1.19) : (1.0, 1.095);
        // In some histories the wall clocks are synchronized. In the others they have offsets, drift and are stepped.
        var wallClocksAgree = random.NextBool(0.4);
        var nodes = Enumerable.Range(0, random.Pick(2, 2, 3, 3, 3, 4, 5)).Select(i => new NodePlan(
            random.Pick(0, 0, 0, 0, 5, 10),
            random.Between(slowest, fastest),
            random.Between(0, 1_000_000_000_000L),
            wallClocksAgree ? 0 : random.Between(-36_000_000_000L, 36_000_000_000L),
            i == 0 ? 0 : random.NextBool(0.8) ? random.Between(0L, leaseDuration.Ticks) : -1,
            random.Pick(
                WorkStyle.StopsImmediately,
                WorkStyle.StopsImmediately,
                WorkStyle.StopsImmediately,
                WorkStyle.DrainsSlowly,
                WorkStyle.IgnoresCancellation,
                WorkStyle.Throws)))
                .ToList();
        var leases = random.NextBool(0.05) ? 60 : random.NextBool(0.2) ? random.Next(15, 40) : random.Next(4, 15);
        var until = leases * leaseDuration.Ticks;
        var faults = FaultGenerator.Generate(random.Fork(99), kind, leaseDuration.Ticks, nodes.Count, until)
            .Where(f => !wallClocksAgree || f.Kind != FaultKind.WallStep).ToList();
        if (kind is StoreKind.Lease or StoreKind.Records)
            faults =
            [
                .. faults.Concat(
                    FaultGenerator.LateRelease(random.Fork(94), leaseDuration.Ticks, nodes.Count, until / 2))
                    .OrderBy(f => f.At),
            ];
        var sides = kind == StoreKind.Session ? random.Fork(96).Next(1, 4) : 0;
        if (sides > 0)
            faults =
            [
                .. faults.Concat(
                    FaultGenerator.GenerateSessionFaults(
                        random.Fork(95), leaseDuration.Ticks, nodes.Count, 1 + sides, until))
                    .OrderBy(f => f.At),
            ];
        var expiry = random.Fork(91);
        failsOverOnDisconnect = kind == StoreKind.Session && (failsOverOnDisconnect || expiry.NextBool(0.25));
        if (kind == StoreKind.Session && !failsOverOnDisconnect)
            faults =
            [
                .. faults.Concat(FaultGenerator.GenerateExpiryFaults(expiry, leaseDuration.Ticks, nodes.Count, until))
                    .OrderBy(f => f.At),
            ];
        // A node cannot distinguish a step of the server's clock from a difference of several percent in their rates.
        var hasServerStep = faults.Exists(f => f.Kind == FaultKind.ServerWallStep);
        if (hasServerStep)
        {
            nodes = nodes.ConvertAll(node => node with { Rate = 1 });
            (slowest, fastest) = (0.999, 1.001);
        }

        var records = random.Fork(93);
        if (kind == StoreKind.Records)
        {
            // Side elections make a process combine its reads.
            sides = records.Pick(0, 0, 0, 0, 1, 2);
            faults =
            [
                .. faults.Concat(FaultGenerator.GenerateRecordFaults(records, leaseDuration.Ticks, nodes.Count, until))
                    .OrderBy(f => f.At),
            ];
        }

        var faultsEndAt = Math.Max(leaseDuration.Ticks, faults.Select(f => f.EndsAt).DefaultIfEmpty().Max());
        if (kind is StoreKind.Lease or StoreKind.Session or StoreKind.Folder)
            faults.AddRange(
                FaultGenerator.GenerateBusyPool(random.Fork(92), leaseDuration.Ticks, nodes.Count, faultsEndAt));

        return new Plan(
            seed,
            kind,
            mutant,
            leaseDuration,
            hasWideDrift ? leaseDuration / 3 : null,
            TimeSpan.FromTicks(random.Pick(leaseDuration.Ticks / 2, leaseDuration.Ticks, leaseDuration.Ticks * 2)),
            random.Between(slowest, fastest),
            random.Pick(Millisecond / 2, Millisecond, Millisecond * 2, Millisecond * 5),
            random.NextBool(0.5),
            wallClocksAgree,
            nodes,
            faults,
            faultsEndAt)
        {
            StoreHasNoTimeouts = random.Fork(98).NextBool(0.25),
            FailsOverOnDisconnect = failsOverOnDisconnect,
            SideElectionCount = sides,
            PollPeriod = leaseDuration / records.Pick(5, 10, 25, 25),
            HasServerTime = records.NextBool(0.5),
        };
    }
}
