using System.Diagnostics;
using System.Runtime.CompilerServices;
using AspireElection.Benchmarks.Partitions;
using AspireElection.Benchmarks.Report;
using AspireElection.Stores;
using AspireElection.Stores.Files;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Redis;
using AspireElection.Stores.Sql;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures each store with as many partitions as it allows.</summary>
internal sealed class PartitionLimits : IPart
{
    public string Name => "partitions-limits";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(810);

    public async Task MeasureAsync(Run run)
    {
        Subject[] subjects =
        [
            AtLimit(Names.Redis, typeof(RedisStore), "redis"),
            AtLimit(Names.Postgres, typeof(PostgresStore), "postgres"),
            new(Names.MariaDb, NodeKind.Own, Dialect.Of(SqlDialect.MySql).MaxPartitions) { IsLimit = true },
            AtLimit(Names.Sqlite, typeof(SqlStore), SqlStore.Kind),
            AtLimit(Names.Files, typeof(FileStore), "file"),
        ];
        foreach (var subject in subjects)
            await Cluster.MeasureAsync(run, subject, PartitionNames.Overlaps, MeasureAsync);
    }

    private static Subject AtLimit(string store, Type type, string kind)
    {
        // A store declares its capabilities in its static constructor.
        RuntimeHelpers.RunClassConstructor(type.TypeHandle);
        return new Subject(store, NodeKind.Own, StoreCapabilities.OfKind(kind).MaxPartitions) { IsLimit = true };
    }

    private static async Task MeasureAsync(Cluster cluster)
    {
        cluster.Add(PartitionNames.Limit, string.Empty, cluster.Subject.Count);
        var since = Stopwatch.GetTimestamp();
        await cluster.StartAsync(Cluster.Size);
        cluster.Add(PartitionNames.StartTime, "ms", Scenario.TimeToSettle(cluster, since));
        await cluster.MeasureIdleCostAsync();
        await new Scenario(cluster).StopAsync();
    }
}
