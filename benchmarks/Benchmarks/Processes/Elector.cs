using AspireElection.AppHost.Servers;
using AspireElection.Benchmarks.Report;
using AspireElection.Tests.Servers;

namespace AspireElection.Benchmarks.Processes;

/// <summary>A library on a store: the subject of one column of the benchmark results table.</summary>
/// <param name="Store">The display name of the store.</param>
/// <param name="Name">The display name of the library.</param>
/// <param name="Kind">The kind of contender, as passed to <see cref="Contenders.ContenderCommand"/>.</param>
/// <param name="Connection">The store's connection string.</param>
internal sealed record Elector(string Store, string Name, string Kind, string Connection)
{
    /// <summary>The lease duration of every contender that uses leases, which is this library's default.</summary>
    public static readonly TimeSpan LeaseDuration = new ElectionOptions().LeaseDuration;

    /// <summary>The prefix of the election names.</summary>
    public string ElectionPrefix { get; private init; } = NewElectionPrefix();

    /// <summary>The number of elections in which each process campaigns.</summary>
    public int ElectionCount { get; init; } = 1;

    public static async Task<Elector[]> OnRedisAsync(Servers servers) =>
        On(
            Names.Redis,
            (await servers.RedisAsync()).ConnectionString,
            (Names.Own, "election"),
            (Names.Lock, "lock"),
            (Names.RedLock, "redlock"));

    public static async Task<Elector[]> OnPostgresAsync(Servers servers) =>
        On(
            Names.Postgres,
            await servers.NewDatabaseAsync(),
            (Names.Own, "election"),
            (Names.Lock, "lock"),
            (Names.MonitoredLock, "told-lock"));

    public static async Task<Elector> BareLockAsync(Servers servers) =>
        new(Names.Postgres, Names.BareLock, "bare-lock", await servers.NewDatabaseAsync());

    public static async Task<Elector[]> ForJobsAsync(Servers servers) =>
        On(
            Names.Job,
            await servers.NewDatabaseAsync(),
            (Names.Own, "job"),
            (Names.Quartz, "quartz"),
            (Names.Hangfire, "hangfire"));

    public static async Task<Elector> OnEtcdAsync(Servers servers) =>
        new(Names.Etcd, Names.Own, "election", (await servers.EtcdAsync()).ConnectionString);

    public static async Task<(Elector Own, Elector GetLock)> OnMariaDbAsync(Servers servers)
    {
        var own = new Elector(Names.MariaDb, Names.Own, "election", (await servers.MariaDbAsync()).ConnectionString);
        return (own, own with { Name = Names.GetLock, Kind = "get-lock" });
    }

    public static async Task<Elector> OnAzuriteAsync(Servers servers) =>
        new(Names.Azurite, Names.Own, "election", (await servers.AzuriteAsync()).ConnectionString);

    /// <summary>Uses the file store. All nodes are on one machine, so they detect each other's process exit.</summary>
    public static Elector OnFiles(Servers servers) => new(Names.Files, Names.Own, "neighbour", servers.NewFolder());

    /// <summary>Uses the quorum store with three peers, two of which campaign.</summary>
    public static Elector OnQuorum(Servers servers) => new(
        Names.Quorum,
        Names.Own,
        "election",
        servers.NewFolder() +
        string.Concat(((string[])["a", "b", "voter"]).Select(p => $";{p}=http://127.0.0.1:{LoopbackPort.Free()}")));

    /// <summary>Returns the libraries to benchmark on Kubernetes, or none if no API server can be started.</summary>
    public static async Task<Elector[]> OnKubernetesAsync(Run run)
    {
        Elector[] all = [];
        if (!KubernetesServer.IsAvailable)
            run.ReportNotMeasured(
                Names.Kubernetes, "kube-apiserver is not in PATH, and fetching it requires micromamba, mamba or conda");
        else
            await run.TryAsync(Names.Kubernetes, async () =>
                all = CreateForPort((await run.Servers.KubernetesAsync()).Port));
        return all;

        Elector[] CreateForPort(int port) =>
            On(
                Names.Kubernetes,
                run.Servers.Kubeconfig(port),
                (Names.Own, "election"),
                (Names.LeaderElector, "leader-elector"));
    }

    /// <summary>
    /// Returns a copy with new election names, so that no leases or dead members remain from earlier processes.
    /// </summary>
    public Elector WithNewElections() => this with { ElectionPrefix = NewElectionPrefix() };

    public string FigureName(string measurement) => Names.Of(Store, Name, measurement);

    private static string NewElectionPrefix() => $"seat-{Random.Shared.Next():x8}";

    private static Elector[] On(string store, string connection, params (string Name, string Kind)[] all) =>
        [.. all.Select(a => new Elector(store, a.Name, a.Kind, connection))];
}
