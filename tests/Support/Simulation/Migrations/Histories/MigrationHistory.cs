using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>A first deployment, an update and perhaps a rollback, during random faults and commands.</summary>
internal static class MigrationHistory
{
    /// <summary>For how many lease durations faults and commands begin.</summary>
    private const double Length = 8;

    /// <summary>Returns a hash of all events, and throws if a promise is violated.</summary>
    public static ulong Run(ulong seed)
    {
        var random = new SeededRandom(seed).Fork(600);
        using var rollout = new Rollout(seed, random);
        ScheduleDeployments(rollout, random);
        for (var events = random.Next(7); events > 0; events--)
            ScheduleEvent(rollout, random);

        var faultsEnd = random.NextBool(0.8) ? ScheduleFaults(rollout, random.Fork(1)) : 0;
        rollout.Run(Math.Max(Length + 2, faultsEnd) + 0.1);
        rollout.Note("the faults have ended");
        rollout.Database.FailureRate = 0;
        new Recovery(rollout).Check();
        return rollout.History.Log.Hash;
    }

    private static void ScheduleDeployments(Rollout rollout, SeededRandom random)
    {
        var updateAt = random.Between(0.5, 4);
        var spread = random.Pick(0.001, 0.1, 2);
        var rollsBack = random.NextBool(0.3);
        foreach (var node in rollout.History.Nodes)
        {
            rollout.After(random.Between(0, spread), node.Start);
            if (random.NextBool(0.4))
                continue;

            rollout.After(updateAt + random.Between(0, spread), () => rollout.Deploy(node, rollout.New));
            if (rollsBack)
                rollout.After(updateAt + 2 + random.Between(0, spread), () => rollout.Deploy(node, rollout.Old));
        }
    }

    /// <summary>Returns when the last fault ends.</summary>
    private static double ScheduleFaults(Rollout rollout, SeededRandom random)
    {
        var history = rollout.History;
        var faults = FaultGenerator
            .Generate(random, history.Plan.Kind, rollout.Ticks(1), history.Nodes.Count, rollout.Ticks(Length))
            .Where(fault => fault.Kind != FaultKind.WallStep)
            .ToList();
        faults.ForEach(history.Schedule);
        return faults.Select(fault => fault.EndsAt).DefaultIfEmpty().Max() / (double)rollout.Ticks(1);
    }

    /// <summary>Each event is over within two lease durations.</summary>
    private static void ScheduleEvent(Rollout rollout, SeededRandom random)
    {
        var node = rollout.History.Nodes[random.Next(rollout.History.Nodes.Count)];
        var start = random.Between(0, Length);
        var end = start + random.Pick(0.002, 0.1, 2);
        switch (random.Next(4))
        {
            case 0:
                rollout.After(start, () => rollout.ProcessOf(node)?.SetStandby(true));
                rollout.After(end, () => rollout.ProcessOf(node)?.SetStandby(false));
                break;
            case 1:
                rollout.After(start, () => rollout.ProcessOf(node)?.RunAgain());
                if (random.NextBool(0.5))
                    rollout.After(end, () => rollout.ProcessOf(node)?.RunAgain());
                break;
            case 2:
                rollout.After(start, () =>
                {
                    rollout.Note("the database is replaced");
                    rollout.Database.Replace();
                });
                break;
            default:
                rollout.After(start, () => rollout.Deploy(node, rollout.Deployed[node.Index]));
                break;
        }
    }
}
