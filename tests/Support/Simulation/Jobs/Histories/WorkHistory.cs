using AspireElection.Jobs;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>
/// A cluster with jobs, services and partitions, and the default lease duration. It receives commands during random
/// faults, and then during handovers and restores, when the documented time limits must hold.
/// </summary>
internal static class WorkHistory
{
    private static readonly string[] s_pausable = [Application.Periodic, Application.Service, "service-0"];

    /// <summary>Returns a hash of all events, and throws if a checker fails.</summary>
    public static ulong Run(ulong seed)
    {
        var random = new SeededRandom(seed).Fork(500);
        var retry = random.Pick(JobRetry.Default, JobRetry.Never);
        using var cluster = new Cluster(new ClusterSetup(seed, Seeds.StoreOf(seed))
        {
            Partitions = random.Pick(1, 3),
            HasKeySource = random.NextBool(0.6),
            SynchronizesClocks = true,
            JobRetry = retry,
        });
        var (work, nodes) = (cluster.Work!, random.Next(2, 4));
        for (var node = 0; node < nodes; node++)
            cluster.Start(node);
        RunFaults(cluster, random, nodes);
        // A run without retries is lost if its node fails between recording and starting it.
        Finish(cluster, retry.MaxRetries == 0 ? long.MaxValue : cluster.History.StateLosses.LastOrDefault().At);
        work.Requests.StartOver();
        work.Backups.Create();
        for (var steps = random.Next(4, 10); steps > 0; steps--)
            RunStep(cluster, random);
        Finish(cluster, retry.MaxRetries == 0 ? long.MaxValue : work.Backups.RestoredAt);
        return cluster.History.Log.Hash;
    }

    private static void RunFaults(Cluster cluster, SeededRandom random, int nodes)
    {
        const double Leases = 4;
        var faults = FaultGenerator
            .Generate(random.Fork(1), cluster.Setup.Store, cluster.Ticks(1), nodes, cluster.Ticks(Leases))
            .Where(fault => fault.Kind != FaultKind.WallStep)
            .ToList();
        faults.ForEach(cluster.History.Schedule);
        for (var events = random.Next(2, 8); events > 0; events--)
        {
            cluster.After(random.Between(0.1, Leases), "an operator acts", () =>
            {
                if (cluster.Available is not { Count: > 0 } available)
                    return;
                var process = available[random.Next(available.Count)];
                if (random.NextBool(0.25))
                    cluster.Work!.StallPool(process);
                else
                    Request(cluster, random, process);
            });
        }

        var faultsEnd = faults.Select(fault => fault.EndsAt).DefaultIfEmpty().Max() / (double)cluster.Ticks(1);
        // A command can take 2.5 lease durations to time out.
        cluster.Run(Math.Max(Leases + 2.6, faultsEnd + 0.1));
        for (var node = 0; node < nodes; node++)
            cluster.Start(node);
    }

    private static void RunStep(Cluster cluster, SeededRandom random)
    {
        var (work, available) = (cluster.Work!, cluster.Available);
        var process = available[random.Next(available.Count)];
        switch (random.Next(6))
        {
            case 0 or 1:
                Request(cluster, random, process);
                break;
            case 2:
                work.SetPaused(process, random.Pick(s_pausable), isPaused: random.NextBool(0.7));
                break;
            case 3:
                cluster.Run(0.5);
                work.Backups.Restore(includesRecords: random.NextBool(0.5));
                if (available.Count > 1 && random.NextBool(0.5))
                    process.Restart();
                cluster.Run(0.5);
                break;
            case 4 when available.Count > 1:
                process.Restart();
                break;
            default:
                AddKey(cluster);
                break;
        }

        cluster.Run(random.Pick(0.02, 0.1, 0.5));
        cluster.RunUntil(() => !process.IsBusy, Checkers.Scenario, "the command returns");
    }

    private static void Request(Cluster cluster, SeededRandom random, ClusterProcess process)
    {
        if (random.NextBool(0.3))
            AddKey(cluster);
        cluster.Work!.Requests.Send(process, random.Pick(Application.Manual, Application.Partitioned));
    }

    private static void AddKey(Cluster cluster)
    {
        if (cluster.Setup.HasKeySource)
            cluster.Keys.Add(cluster.KeyOf(cluster.Keys.Count));
    }

    /// <summary>Resumes all work, and requires that it runs and that the requests since a time are served.</summary>
    private static void Finish(Cluster cluster, long requestsSince)
    {
        var work = cluster.Work!;
        cluster.Run(0.6);
        foreach (var job in s_pausable.Where(work.IsPaused))
        {
            var process = cluster.Available[0];
            work.SetPaused(process, job, isPaused: false);
            cluster.RunUntil(() => !process.IsBusy, Checkers.Scenario, "the command returns");
        }

        cluster.Settle();
        cluster.RunUntil(
            () => work.Requests.FindUnserved(requestsSince) is null,
            Checkers.EveryRequestIsServed,
            work.Requests.FindUnserved(requestsSince) ?? "");
        var now = cluster.Now;
        cluster.RunUntil(
            () => work.LastStarts.GetValueOrDefault(Application.Periodic) > now, Checkers.Scenario, "the job runs");
    }
}
