using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Busy;

/// <summary>A library on a store: one row of the table of busy jobs.</summary>
/// <param name="Library">The display name of the library.</param>
/// <param name="Store">The display name of the store.</param>
internal sealed record BusySubject(string Library, string Store)
{
    public static IReadOnlyList<BusySubject> All { get; } =
    [
        new(Names.Own, Names.Redis),
        new(Names.Own, Names.Postgres),
        new(Names.Own, Names.Files),
        new(Names.Quartz, Names.Postgres),
        new(Names.Hangfire, Names.Postgres),
    ];

    public string Title => $"{Library} on {Store}";
}
