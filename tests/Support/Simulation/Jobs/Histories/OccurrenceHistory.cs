using AspireElection.Jobs;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Jobs.Audit;
using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>
/// A cluster with <see cref="CronJobs"/> goes through random faults, pauses and an outage, while tenants join and
/// leave. Afterward, the <see cref="Auditor"/> checks each job.
/// </summary>
internal static class OccurrenceHistory
{
    private const double FaultLeases = 5;
    private const int MaxLeasesToCatchUp = 60;

    /// <summary>Throws if a checker fails.</summary>
    public static void Run(ulong seed)
    {
        var random = new SeededRandom(seed).Fork(600);
        var retry = random.Pick(JobRetry.Default, JobRetry.Default, JobRetry.Never);
        using var cluster = new Cluster(new ClusterSetup(seed, Seeds.StoreOf(seed))
        {
            Partitions = 1,
            HasDefaultLease = true,
            SynchronizesClocks = true,
            CronRetry = retry,
        });
        var (jobs, nodes) = (cluster.CronJobs!, random.Next(1, 4));
        StartAll(cluster, nodes);
        cluster.Run(CronJobs.SettlingLeases + 0.1);

        jobs.Trails.ForEach(trail => trail.SetDisrupted(true));
        jobs.FailureRate = random.Pick(0, 0.2, 0.6);
        RunFaults(cluster, random, nodes);
        jobs.FailureRate = 0;
        StartAll(cluster, nodes);
        cluster.Run(2);
        foreach (var trail in jobs.Trails)
            Execute(cluster, $"resumes {trail.Job}", node => node.ResumeJobAsync(trail.Job));

        jobs.Trails.ForEach(trail => trail.SetDisrupted(false));
        cluster.Run(CronJobs.SettlingLeases);
        var end = jobs.Now;
        string? problem = null;
        for (var leases = 0; leases == 0 || (problem is not null && leases < MaxLeasesToCatchUp); leases += 2)
        {
            cluster.Run(2);
            problem = jobs.Trails.Select(trail => Audit(cluster, trail, end)).FirstOrDefault(text => text is not null);
        }

        cluster.Require(problem is null, Checkers.EveryOccurrenceIsAccounted, problem ?? "");
    }

    private static void RunFaults(Cluster cluster, SeededRandom random, int nodes)
    {
        // A store that has lost its data does not know what is owed.
        var faults = FaultGenerator
            .Generate(random.Fork(1), cluster.Setup.Store, cluster.Ticks(1), nodes, cluster.Ticks(FaultLeases))
            .Where(fault => fault.Kind is not (FaultKind.StoreWipe or FaultKind.StoreRestartEmpty))
            .Where(fault => fault.Kind != FaultKind.WallStep)
            .Select(fault => fault with { At = fault.At + cluster.Now })
            .ToList();
        faults.ForEach(cluster.History.Schedule);
        for (var events = random.Next(2, 8); events > 0; events--)
            cluster.After(random.Between(0.1, FaultLeases + 2), "something changes", () => Change(cluster, random));

        if (random.NextBool(0.6))
        {
            var outage = random.Between(0.1, FaultLeases);
            for (var node = 0; node < nodes; node++)
                cluster.After(outage, $"node {node} is killed", cluster.History.Nodes[node].Crash);
        }

        var faultsEnd = faults.Select(fault => fault.EndsAt - cluster.Now).DefaultIfEmpty().Max();
        // A command can take 2.5 lease durations to time out.
        cluster.Run(Math.Max(FaultLeases + 4.6, (faultsEnd / (double)cluster.Ticks(1)) + 0.1));
    }

    private static void Change(Cluster cluster, SeededRandom random)
    {
        var jobs = cluster.CronJobs!;
        var job = jobs.Trails[random.Next(jobs.Trails.Count)].Job;
        var process = cluster.Available is { Count: > 0 } available ? available[random.Next(available.Count)] : null;
        switch (random.Next(5))
        {
            case 0 or 1:
                jobs.Tenants.Add(new($"tenant {jobs.Tenants.Count}", Begins: jobs.Now));
                break;
            case 2:
                var index = random.Next(jobs.Tenants.Count);
                jobs.Tenants[index] = jobs.Tenants[index] with { Ends = jobs.Tenants[index].Ends ?? jobs.Now };
                break;
            case 3:
                process?.Run($"pauses {job}", node => node.PauseJobAsync(job));
                break;
            default:
                process?.Run($"resumes {job}", node => node.ResumeJobAsync(job));
                break;
        }
    }

    private static string? Audit(Cluster cluster, AuditTrail trail, DateTimeOffset caughtUpThrough)
    {
        JobReading? reading = null;
        Execute(cluster, $"reads {trail.Job}", async node => reading = await JobReading.ReadAsync(node, trail));
        return reading is null ? "The store is unavailable." : Auditor.Audit(trail, reading, caughtUpThrough);
    }

    private static void StartAll(Cluster cluster, int nodes)
    {
        for (var node = 0; node < nodes; node++)
            cluster.Start(node);
    }

    private static void Execute(Cluster cluster, string what, Func<Candidate, Task> command)
    {
        var process = cluster.Available[0];
        process.Run(what, command);
        cluster.RunUntil(() => !process.IsBusy, Checkers.Scenario, "the command returns");
    }
}
