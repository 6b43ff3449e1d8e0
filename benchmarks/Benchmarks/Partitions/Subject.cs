using System.Globalization;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Partitions;

/// <summary>A library that distributes a number of partitions through a store.</summary>
/// <param name="Store">The display name of the store.</param>
/// <param name="Kind">The library and its settings.</param>
/// <param name="Count">The number of partitions.</param>
internal sealed record Subject(string Store, NodeKind Kind, int Count)
{
    /// <summary>The number of partitions with which the libraries are compared.</summary>
    public const int ComparedCount = 256;

    /// <summary>Whether <see cref="Count"/> is the store's limit, whose figures have a separate table.</summary>
    public bool IsLimit { get; init; }

    public bool IsOwn => Kind is NodeKind.Own or NodeKind.OwnRemote;

    /// <summary>Whether the library moves partitions to a node that joins.</summary>
    public bool Balances => Kind != NodeKind.Locks;

    public string Library => Kind switch
    {
        NodeKind.Locks => Names.Lock,
        NodeKind.Wolverine => PartitionNames.Wolverine,
        NodeKind.TunedWolverine => PartitionNames.TunedWolverine,
        _ => Names.Own,
    };

    /// <summary>The longest wait for one step. Wolverine replaces a killed node after more than a minute.</summary>
    public TimeSpan Timeout => TimeSpan.FromSeconds(Kind switch
    {
        NodeKind.Locks => 15,
        NodeKind.Wolverine => 120,
        _ => IsLimit ? 180 : 60,
    });

    /// <summary>The time without a start or stop after which a step is complete.</summary>
    public TimeSpan QuietTime => TimeSpan.FromSeconds(Balances ? 3 : 1);

    public static Subject[] OnBothStores(NodeKind kind, int count) =>
        [new(Names.Redis, kind, count), new(Names.Postgres, kind, count)];

    public static Subject[] Wolverines() =>
    [
        new(Names.Postgres, NodeKind.Wolverine, ComparedCount),
        new(Names.Postgres, NodeKind.TunedWolverine, ComparedCount),
    ];

    public string FigureName(string measurement) =>
        Names.Of($"{Store}, {(IsLimit ? "most" : Numbers.Text(Count))} partitions", Library, measurement);

    /// <summary>Returns a connection string, for a new database or folder if the store can use one.</summary>
    public async Task<string> CreateConnectionAsync(Servers servers) => Store switch
    {
        Names.Redis => (await servers.RedisAsync()).ConnectionString,
        Names.Postgres => await servers.NewDatabaseAsync(),
        Names.MariaDb => (await servers.MariaDbAsync()).ConnectionString,
        Names.Sqlite => $"Data Source={Path.Combine(servers.NewFolder(), "election.db")}",
        _ => servers.NewFolder(),
    };

    /// <summary>Returns the arguments for <c>dotnet</c> that start a node.</summary>
    public string[] GetArguments(string election)
    {
        var count = Count.ToString(CultureInfo.InvariantCulture);
        if (Kind is not (NodeKind.Wolverine or NodeKind.TunedWolverine))
            return [MeasuredProcess.Benchmarks, NodeCommand.CommandName, $"{Kind}", Store, election, count];
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Name;
        return [$"../../WolverineNode/{configuration}/WolverineNode.dll", $"{Kind}", count];
    }
}
