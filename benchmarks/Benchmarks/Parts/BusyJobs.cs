using AspireElection.Benchmarks.Busy;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Counts how often a job that fills the thread pool is started, and whether it finishes.</summary>
internal sealed class BusyJobs : IPart
{
    /// <summary>Lets the startup work of the last node end before the jobs begin.</summary>
    private static readonly TimeSpan s_settlingTime = TimeSpan.FromSeconds(2);

    public string Name => "busy-jobs";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(270);

    public async Task MeasureAsync(Run run)
    {
        // Blocked threads use no CPU time, so these cells do not distort each other.
        await MeasureConcurrentlyAsync(run, [.. CellsOf(BusyBody.ParallelLoop), .. CellsOf(BusyBody.TaskPerItem)]);

        foreach (var cell in CellsOf(BusyBody.CpuBound))
            await MeasureConcurrentlyAsync(run, [cell]);
    }

    private static IEnumerable<BusyCell> CellsOf(BusyBody body) =>
        BusySubject.All.Select(subject => new BusyCell(subject, body));

    private static async Task MeasureConcurrentlyAsync(Run run, IReadOnlyList<BusyCell> cells)
    {
        var clusters = new List<BusyCluster>();
        try
        {
            foreach (var cell in cells)
            {
                var connection = await CreateStoreAsync(run.Servers, cell.Subject.Store);
                clusters.Add(new BusyCluster(cell, connection));
            }

            // Starting processes saturate the cores, so no job begins until all nodes are ready.
            await Task.WhenAll(clusters.Select(cluster => cluster.StartAsync()));
            await Task.Delay(s_settlingTime, run.Stop);
            await Task.WhenAll(
                clusters.Select(cluster => run.TryAsync(cluster.Cell.Name, () => WatchAsync(run, cluster))));
        }
        finally
        {
            foreach (var cluster in clusters)
                await cluster.DisposeAsync();
        }
    }

    /// <summary>
    /// Returns the connection string for one cell. Each gets a separate database, because Quartz and Hangfire would
    /// otherwise run the jobs of other cells.
    /// </summary>
    private static async Task<string> CreateStoreAsync(Servers servers, string store) => store switch
    {
        Names.Redis => (await servers.RedisAsync()).ConnectionString,
        Names.Postgres => await servers.NewDatabaseAsync(),
        Names.Files => servers.NewFolder(),
        _ => throw new ArgumentException($"Unknown store '{store}'."),
    };

    private static async Task WatchAsync(Run run, BusyCluster cluster)
    {
        var counts = await cluster.WatchAsync(run.Stop);
        run.Add(new Figure(cluster.Cell.StartsFigure, string.Empty, [counts.Starts]));
        run.Add(new Figure(cluster.Cell.FinishesFigure, string.Empty, [counts.Finishes]));
        Progress.Show(cluster.Cell.Subject.Title);
    }
}
