using AspireElection.Jobs;

namespace AspireElection.Tests.Partitions.Histories;

/// <summary>Checks that a cluster without faults reaches the right state, and then stays in it.</summary>
internal sealed class Convergence(Cluster cluster)
{
    /// <summary>Covers a drain, an expired lease, the wait after a data loss and several rounds of planning.</summary>
    private const double MaxLeases = 10;

    /// <summary>Longer than every wait of the planner, so that nothing is pending afterwards.</summary>
    private const double CalmLeases = 1.3;

    /// <summary>With the calm period, this includes the removal of a crashed node from the member list.</summary>
    private const double RestLeases = 2;

    private const double StepLeases = 0.1;

    /// <summary>A service that has lost several leases in a row is delayed, and then stays for a minute.</summary>
    private static readonly TimeSpan MaxSuspicion = JobRetry.Default.MaxDelay + TimeSpan.FromSeconds(90);

    /// <summary>
    /// Runs until every partition is running, the counts are even and nothing changes any more. Returns how many
    /// services were started meanwhile.
    /// </summary>
    public int Settle()
    {
        var (startedAt, starts) = (cluster.Now, cluster.Ownership.Starts);
        var (withoutPlannerAt, suspicionEndsAt) = (startedAt, startedAt + MaxSuspicion.Ticks);
        var (notRunning, uneven, isCalm) = (default(string), default(string), false);
        while (cluster.Now - startedAt < cluster.Ticks(MaxLeases) && !(isCalm && (notRunning ?? uneven) is null))
        {
            cluster.Run(StepLeases);
            (notRunning, uneven) = (FindNotRunning(), FindUneven());
            if (cluster.Now < suspicionEndsAt && HasSuspect())
                startedAt = withoutPlannerAt = cluster.Now;
            if (cluster.Planner is null)
                withoutPlannerAt = cluster.Now;
            isCalm = cluster.Now - Math.Max(withoutPlannerAt, cluster.ActiveAt) >= cluster.Ticks(CalmLeases);
        }

        cluster.Require(isCalm, Checkers.NothingMovesAtRest, "the cluster still changes, or has no planner");
        cluster.Require(notRunning is null, Checkers.EveryPartitionRuns, notRunning!);
        cluster.Require(uneven is null, Checkers.CountsAreEven, uneven!);
        var activeAt = cluster.ActiveAt;
        cluster.Run(RestLeases);
        cluster.Require(cluster.ActiveAt == activeAt, Checkers.NothingMovesAtRest, "a settled cluster changed");
        return cluster.Ownership.Starts - starts;
    }

    private bool HasSuspect() => cluster.Available.SelectMany(process => process.Services).Any(service =>
        cluster.Keys.Any(key => service.Local.Find(key) is { IsHeld: true, Slot.Current.IsSuspect: true }));

    private string? FindNotRunning()
    {
        if (cluster.Processes.Find(process => process.IsStopping) is { } stopping)
            return $"{stopping} has not finished stopping";
        var runs = cluster.Ownership.Runs;
        if (runs.Find(run => !run.Process.IsAvailable || !cluster.Keys.Contains(run.Key) ||
            !run.Leadership.IsTrusted || run.Leadership.Resigning.IsCancellationRequested) is { } extra)
            return $"{extra} should have stopped";
        var room = cluster.Available.Count * (cluster.Setup.MaxPerNode ?? cluster.Keys.Count);
        var expected = Math.Min(cluster.Keys.Count, room) * cluster.Setup.Services;
        var running = runs.DistinctBy(run => (run.Service, run.Key)).Count();
        return running == expected ? null : $"{running} partitions are running instead of {expected}";
    }

    private string? FindUneven()
    {
        var (runs, available) = (cluster.Ownership.Runs, cluster.Available);
        for (var service = 0; service < cluster.Setup.Services && available.Count > 0; service++)
        {
            var counts = available.ConvertAll(process => runs.Count(r => (r.Process, r.Service) == (process, service)));
            if (counts.Max() - counts.Min() > 1)
                return $"the nodes run {string.Join(", ", counts)} partitions of service {service}";
        }

        return null;
    }
}
