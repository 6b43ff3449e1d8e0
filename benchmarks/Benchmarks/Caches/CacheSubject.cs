using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Caches;

/// <summary>A column of the cache's table.</summary>
/// <param name="Library">The column's title.</param>
/// <param name="CreateReplica">Creates the replica with the given number.</param>
internal sealed record CacheSubject(string Library, Func<CacheSetup, int, ICacheReplica> CreateReplica)
{
    public static IReadOnlyList<CacheSubject> All { get; } =
    [
        new(Names.Own, (setup, node) => new WarmReplica(setup, node)),
        new("FusionCache", (setup, _) => new FusionReplica(setup, isTuned: false)),
        new("FusionCache, tuned", (setup, _) => new FusionReplica(setup, isTuned: true)),
    ];

    public string FigureName(CacheMeasurement measurement) => Names.Of("Cache", Library, measurement.Title);

    public Figure FigureOf(CacheMeasurement measurement, IReadOnlyList<double> values) =>
        new(FigureName(measurement), measurement.Unit, values);
}
