using System.Globalization;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Stores.AzureBlob;
using AspireElection.Stores.Etcd;
using AspireElection.Stores.Files;
using AspireElection.Stores.Kubernetes;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Redis;
using AspireElection.Stores.Sql;
using AspireElection.Timing;
using Medallion.Threading.Postgres;
using Medallion.Threading.Redis;
using MySqlConnector;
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
    public const string CommandName = "stand";

    /// <summary>
    /// The environment variable for the connection string, whose password must not appear in the arguments.
    /// </summary>
    public const string ConnectionVariable = "STAND_CONNECTION";

    /// <summary>The ID of the node whose requests to the server are counted.</summary>
    public const string CountedNode = "counted";

    public const string Campaigning = "stands";
    public const string Resigned = "resigned";
    public const string Collected = "collected";

    /// <summary>
    /// Runs the contender's command loop on the main thread, so that waiting for commands does not occupy one of the
    /// few thread pool threads.
    /// </summary>
    public static void Run(string[] arguments) =>
        RunCommandLoop(CreateContendersAsync(arguments).GetAwaiter().GetResult());

    private static async Task<List<IContender>> CreateContendersAsync(string[] arguments)
    {
        if (arguments is not [var kind, var store, var name, var count, var node])
            throw new ArgumentException("Usage: stand KIND STORE NAME COUNT NODE");
        var connection = Environment.GetEnvironmentVariable(ConnectionVariable)
            ?? throw new ArgumentException($"{ConnectionVariable} is not set; set it to the store's connection string");
        List<IContender> contenders = kind == "bare-lock"
            ?
            [
                new BareLockContender(
                    await NpgsqlDataSource.Create(connection).OpenConnectionAsync(), name, ParseInt(count)),
            ]
            :
            [
                .. Enumerable.Range(0, ParseInt(count)).Select(i => $"{name}-{i}")
                    .Select(await ConnectAsync(kind, store, connection, node, Elector.LeaseDuration)),
            ];
        ContenderEvents.ContenderCount = contenders.Count;
        return contenders;
    }

    private static void RunCommandLoop(List<IContender> contenders)
    {
        // Read the clock once, so that JIT compilation is not part of the first measurement.
        _ = ContenderEvents.Now;
        while (Console.ReadLine() is { } command)
        {
            switch (command)
            {
                case "stand":
                    // Start in small batches, so that contenders that share connections can reuse an existing one.
                    foreach (var batch in contenders.Chunk(Math.Max(10, contenders.Count / 100)))
                        Task.WhenAll(batch.Select(s => s.CampaignAsync())).GetAwaiter().GetResult();
                    Console.WriteLine(Campaigning);
                    break;
                case "resign":
                    ContenderEvents.ResignAsync(() => Task.WhenAll(contenders.Select(c => c.ResignAsync())))
                        .GetAwaiter()
                        .GetResult();
                    Console.WriteLine(Resigned);
                    break;
                case "collect":
                    Console.WriteLine(
                        string.Create(
                            CultureInfo.InvariantCulture,
                            $"{Collected} {GC.GetTotalMemory(forceFullCollection: true)}"));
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
    private static async Task<Func<string, IContender>> ConnectAsync(
        string kind, string store, string connection, string node, TimeSpan leaseDuration)
    {
        switch (kind, store)
        {
            case ("voter", Names.Quorum):
                var quorumStore = await VotingPeer.OpenAsync(node, connection);
                return electionName => new Voter(quorumStore, electionName, leaseDuration);
            case ("election" or "neighbour" or "connected", _):
                var electionStore = await OpenAsync(store, connection, node);
                return electionName =>
                    new ElectionContender(electionStore, electionName, node, leaseDuration)
                    {
                        FailoverOnProcessExit = kind == "neighbour",
                        FailoverOnDisconnect = kind == "connected",
                    };
            case ("get-lock", Names.MariaDb):
                var session = await new MySqlDataSource(connection).OpenConnectionAsync();
                return electionName => new GetLockContender(session, electionName);
            case ("leader-elector", Names.Kubernetes):
                var settings = k8s.KubernetesClientConfiguration.BuildConfigFromConfigFile(connection);
                // HTTP/2 control frames would be counted as additional requests.
                settings.DisableHttp2 = node == CountedNode;
                var client = new k8s.Kubernetes(settings);
                return electionName => new KubernetesClientContender(client, electionName, node, leaseDuration);
            case ("lock", Names.Postgres):
                return electionName =>
                    new DistributedLockContender(
                        new PostgresDistributedLock(
                            new PostgresAdvisoryLockKey(electionName, allowHashing: true), connection),
                        monitorsLoss: false);
            case ("told-lock", Names.Postgres):
                // The session that monitors the lock is always busy. Without this setting, PostgreSQL would need up to
                // a minute to notice that the lock holder's process has exited.
                var watched = $"{connection};Options=-c client_connection_check_interval=100";
                return electionName =>
                    new DistributedLockContender(
                        new PostgresDistributedLock(
                            new PostgresAdvisoryLockKey(electionName, allowHashing: true), watched),
                        monitorsLoss: true);
            case ("lock", Names.Redis):
                var database = (await ConnectionMultiplexer.ConnectAsync(connection)).GetDatabase();
                return electionName =>
                    new DistributedLockContender(
                        new RedisDistributedLock(electionName, database, options => options.Expiry(leaseDuration)),
                        monitorsLoss: true);
            case ("redlock", Names.Redis):
                // Each renewal blocks a pool thread, and the client needs another one to read the response.
                ThreadPool.SetMinThreads(2 * Names.ElectionCount(store), 1);
                var locks = RedLockFactory.Create([await ConnectionMultiplexer.ConnectAsync(connection)]);
                return electionName => new RedLockContender(locks, electionName, leaseDuration);
            case ("job", _):
                return electionName =>
                    new JobContender(NpgsqlDataSource.Create(connection), electionName, leaseDuration);
            case ("quartz", _):
                return electionName => new QuartzContender(connection, leaseDuration);
            case ("hangfire", _):
                return electionName => new HangfireContender(connection, leaseDuration);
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
        Names.MariaDb => SqlStore.Create(() => new MySqlConnection(connection)),
        Names.Azurite => AzureBlobStore.Create(connection),
        _ => throw new ArgumentException($"Unknown store '{store}'."),
    };

    private static int ParseInt(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
