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
/// <c>stand KIND STORE SEAT SEATS NODE</c>: who stands for some seats, in a process of its own. It takes orders on standard input
/// (<c>stand</c>, <c>resign</c>, <c>collect</c>) and ends with it, so that a benchmark that was killed leaves nobody behind.
/// </summary>
internal static class ContenderCommand
{
    public const string Word = "stand";

    /// <summary>The connection string: it holds a password, which arguments must not.</summary>
    public const string Connection = "STAND_CONNECTION";

    /// <summary>The node whose requests are counted.</summary>
    public const string CountedNode = "counted";

    public const string Stands = "stands";
    public const string Resigned = "resigned";
    public const string Collected = "collected";

    /// <summary>On the main thread: waiting for orders must not take one of the pool's few from the contenders.</summary>
    public static void Run(string[] arguments) => Obey(ContendersAsync(arguments).GetAwaiter().GetResult());

    private static async Task<List<IContender>> ContendersAsync(string[] arguments)
    {
        if (arguments is not [var kind, var store, var name, var seats, var node])
            throw new ArgumentException("stand takes: KIND STORE SEAT SEATS NODE");
        var connection = Environment.GetEnvironmentVariable(Connection)
            ?? throw new ArgumentException($"{Connection} is not set; it holds the connection string of the store");
        List<IContender> contenders = kind == "bare-lock"
            ? [new BareLockContender(await NpgsqlDataSource.Create(connection).OpenConnectionAsync(), name, Whole(seats))]
            : [.. Enumerable.Range(0, Whole(seats)).Select(i => $"{name}-{i}").Select(await ConnectAsync(kind, store, connection, node, Elector.Lease))];
        Stamps.Contenders = contenders.Count;
        return contenders;
    }

    private static void Obey(List<IContender> contenders)
    {
        // What is compiled with the first stamp must not be a part of what is measured.
        _ = Stamps.Now;
        while (Console.ReadLine() is { } order)
        {
            switch (order)
            {
                case "stand":
                    // Few at a time: who shares connections finds one that is there already.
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

        // Its server may be gone as well: an orderly end would wait for that.
        Environment.Exit(0);
    }

    /// <summary>Who stands for a seat; all seats share one connection where that is how it is used.</summary>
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
                // What HTTP/2 sends besides would count as a second request.
                settings.DisableHttp2 = node == CountedNode;
                var client = new k8s.Kubernetes(settings);
                return seat => new KubernetesClientContender(client, seat, node, lease);
            case ("lock", Names.Postgres):
                return seat => new DistributedLockContender(new PostgresDistributedLock(new PostgresAdvisoryLockKey(seat, allowHashing: true), connection), isTold: false);
            case ("told-lock", Names.Postgres):
                // Its session is always busy: else the server would see after up to a minute that the process is gone.
                var watched = $"{connection};Options=-c client_connection_check_interval=100";
                return seat => new DistributedLockContender(new PostgresDistributedLock(new PostgresAdvisoryLockKey(seat, allowHashing: true), watched), isTold: true);
            case ("lock", Names.Redis):
                var database = (await ConnectionMultiplexer.ConnectAsync(connection)).GetDatabase();
                return seat => new DistributedLockContender(new RedisDistributedLock(seat, database, options => options.Expiry(lease)), isTold: true);
            case ("redlock", Names.Redis):
                // Each renewal blocks a thread of the pool, and the client needs one more to read the answer.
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
                throw new ArgumentException($"stand knows no {kind} {store}");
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
        _ => throw new ArgumentException($"stand knows no store '{store}'"),
    };

    private static int Whole(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
