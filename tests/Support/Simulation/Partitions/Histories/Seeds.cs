using AspireElection.Tests.Histories;
using AspireElection.Tests.Simulation;
using Xunit.Sdk;

namespace AspireElection.Tests.Partitions.Histories;

/// <summary>Repeats a simulation for consecutive seeds, which rotate through the simulated stores.</summary>
/// <remarks>
/// <c>PARTITION_SEEDS</c> sets the number of seeds of every test, and <c>FIRST_SEED</c> the first one. The simulated
/// file store and etcd have only one election, so they cannot run partitions.
/// </remarks>
internal static class Seeds
{
    private const int MaxFailures = 8;

    private static readonly StoreKind[] s_stores = [StoreKind.Lease, StoreKind.Session, StoreKind.Records];

    public static StoreKind StoreOf(ulong seed) => s_stores[seed % (ulong)s_stores.Length];

    /// <summary>Runs a scenario on Redis and on PostgreSQL. The histories suite sets more seeds.</summary>
    public static void Run(Func<ClusterSetup, ClusterSetup> configure, Action<Cluster> scenario) =>
        Run(2, configure, scenario);

    /// <summary>
    /// Runs a scenario with crashes on every store, and on PostgreSQL also with failover on disconnect. Only in about
    /// one seed of five do the successors inherit the partitions before the planner knows of the crash, and any change
    /// of the library's timing selects other seeds.
    /// </summary>
    public static void RunWithCrashes(Func<ClusterSetup, ClusterSetup> configure, Action<Cluster> scenario) => Run(
        30,
        setup => configure(setup) with
        {
            FailsOverOnDisconnect = setup.Store == StoreKind.Session && setup.Seed % 2 == 0,
        },
        scenario);

    public static void Run(ulong count, Func<ClusterSetup, ClusterSetup> configure, Action<Cluster> scenario) =>
        Run(count, seed =>
        {
            using var cluster = new Cluster(configure(new ClusterSetup(seed, StoreOf(seed))));
            scenario(cluster);
        });

    /// <summary>Fails with the first line of each failure, followed by the events of the first.</summary>
    public static void Run(ulong count, Action<ulong> simulate)
    {
        var first = SeedVariables.Read("FIRST_SEED", 0);
        var end = first + SeedVariables.Read("PARTITION_SEEDS", count);
        List<(ulong Seed, string Text)> failures = [];
        for (var seed = first; seed < end && failures.Count < MaxFailures; seed++)
        {
            try
            {
                simulate(seed);
            }
            catch (FailException failure)
            {
                failures.Add((seed, failure.Message));
            }
        }

        if (failures.Count == 0)
            return;
        var summary =
            failures.Select(f => $"seed {f.Seed} ({StoreOf(f.Seed)}): {f.Text.Split(Environment.NewLine)[0]}");
        Assert.Fail(string.Join(
            Environment.NewLine,
            [.. summary, $"To replay, set PARTITION_SEEDS=1 FIRST_SEED={failures[0].Seed}", failures[0].Text]));
    }
}
