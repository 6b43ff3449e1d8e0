using System.Globalization;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Stores.Etcd;
using AspireElection.Stores.Files;
using AspireElection.Stores.Kubernetes;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Redis;
using AspireElection.Timing;
using Medallion.Threading.Postgres;
using Medallion.Threading.Redis;
using Npgsql;
using RedLockNet.SERedis;
using StackExchange.Redis;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// Implements <c>stand KIND STORE NAME COUNT NODE</c>, a child process that campaigns in one or more elections.
/// </summary>
/// <remarks>
/// It reads commands from standard input (<c>stand</c> to campaign, <c>resign</c>, <c>collect</c>) and exits when the
/// input closes, so a killed benchmark leaves no processes behind.
/// </remarks>
internal static class ContenderCommand
{
    public const string Word = "stand";

    /// <summary>
    /// The environment variable for the connection string, whose password must not appear in the arguments.
    /// </summary>
    public const string Connection = "STAND_CONNECTION";

    /// <summary>The node whose requests are counted.</summary>
    public const string CountedNode = "counted";

    public const string Stands = "stands";
    public const string Resigned = "resigned";
    public const string Collected = "collected";

    /// <summary>
    /// Runs on the main thread, so that waiting for commands does not occupy one of the few pool threads.
    /// </summary>
    public static void Run(string[] arguments) => Obey(ContendersAsync(arguments).GetAwaiter().GetResult());

    private static async Task<List<IContender>> ContendersAsync(string[] arguments)
    {
        if (arguments is not [var kind, var store, var name, var seats, var node])
            throw new ArgumentException("Usage: stand KIND STORE NAME COUNT NODE");
        var connection = Environment.GetEnvironmentVariable(Connection)
            ?? throw new ArgumentException($"{Connection} is not set; set it to the store's connection string");
        List<IContender> contenders = kind == "bare-lock"
            ? [new BareLockContender(await NpgsqlDataSource.Create(connection).OpenConnectionAsync(), name, Whole(seats))]
            : [.. Enumerable.Range(0, Whole(seats)).Select(i => $"{name}-{i}").Select(await ConnectAsync(kind, store, connection, node, Elector.Lease))];
        Stamps.Contenders = contenders.Count;
        return contenders;
    }

    private static void Obey(List<IContender> contenders)
    {
        // Read the clock once, so that JIT compilation is not part of the first measurement.
        _ = Stamps.Now;
        while (Console.ReadLine() is { } order)
        {
            switch (order)
            {
                case "stand":
                    // Start in small batches, so that contenders that share connections can reuse an existing one.
                    foreach (var some in contenders.Chunk(Math.Max(10, contenders.Count / 100)))
                        Task.WhenAll(some.Select(s => s.StandAsync())).GetAwaiter().GetResult();
                    Console.WriteLine(Stands);
                    break;
                case "resign":
                    Stamps.ResignAsync(() => Task.WhenAll(contenders.Select(c => c.ResignAsync()))).GetAwaiter().GetResult();
                    Console.WriteLine(Resigned);
                    break;
                case "collect":
                    Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{Collected} {GC.GetTotalMemory(forceFullCollection: true)}"));
                    break;
            }
        }

        // Exit immediately. The server may have stopped too, and a graceful shutdown would wait for it.
        Environment.Exit(0);
    }

    /// <summary>
    /// Returns a factory that creates the contender for an election. All elections share one connection if that is the
    /// library's normal usage.
    /// </summary>
    private static async Task<Func<string, IContender>> ConnectAsync(string kind, string store, string connection, string node, TimeSpan lease)
    {
        switch (kind, store)
        {
            case ("voter", Names.Quorum):
                var votes = await VotingPeer.OpenAsync(node, connection);
                return seat => new Voter(votes, seat, lease);
            case ("election" or "neighbour" or "connected", _):
                var seats = await OpenAsync(store, connection, node);
                return seat => new ElectionContender(seats, seat, node, lease) { SeesDead = kind == "neighbour", SeesDisconnected = kind == "connected" };
            case ("leader-elector", Names.Kubernetes):
                var settings = k8s.KubernetesClientConfiguration.BuildConfigFromConfigFile(connection);
                // HTTP/2 control frames would be counted as additional requests.
                settings.DisableHttp2 = node == CountedNode;
                var client = new k8s.Kubernetes(settings);
                return seat => new KubernetesClientContender(client, seat, node, lease);
            case ("lock", Names.Postgres):
                return seat => new DistributedLockContender(new PostgresDistributedLock(new PostgresAdvisoryLockKey(seat, allowHashing: true), connection), isTold: false);
            case ("told-lock", Names.Postgres):
                // The monitored session is always busy. Without this setting, the server would need up to a minute to
                // notice that the process has exited.
                var watched = $"{connection};Options=-c client_connection_check_interval=100";
                return seat => new DistributedLockContender(new PostgresDistributedLock(new PostgresAdvisoryLockKey(seat, allowHashing: true), watched), isTold: true);
            case ("lock", Names.Redis):
                var database = (await ConnectionMultiplexer.ConnectAsync(connection)).GetDatabase();
                return seat => new DistributedLockContender(new RedisDistributedLock(seat, database, options => options.Expiry(lease)), isTold: true);
            case ("redlock", Names.Redis):
                // Each renewal blocks a pool thread, and the client needs another one to read the response.
                ThreadPool.SetMinThreads(2 * Names.ManyOn(store), 1);
                var locks = RedLockFactory.Create([await ConnectionMultiplexer.ConnectAsync(connection)]);
                return seat => new RedLockContender(locks, seat, lease);
            case ("job", _):
                return seat => new JobContender(NpgsqlDataSource.Create(connection), seat, lease);
            case ("quartz", _):
                return seat => new QuartzContender(connection, lease);
            case ("hangfire", _):
                return seat => new HangfireContender(connection, lease);
            default:
                throw new ArgumentException($"Unknown contender '{kind}' for store '{store}'.");
        }
    }

    private static async Task<IElectionStore> OpenAsync(string store, string connection, string node) => store switch
    {
        Names.Redis => new RedisStore(await ConnectionMultiplexer.ConnectAsync(connection), BootClock.Instance),
        Names.Postgres => new PostgresStore(connection, BootClock.Instance),
        Names.Etcd => new EtcdStore(EtcdOptions.Parse(connection), BootClock.Instance),
        Names.Kubernetes => new KubernetesStore(KubernetesOptions.Read(connection)),
        Names.Quorum => await VotingPeer.OpenAsync(node, connection),
        Names.Files => new FileStore(connection, BootClock.Instance),
        _ => throw new ArgumentException($"Unknown store '{store}'."),
    };

    private static int Whole(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
