using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Stores.AzureBlob;
using MySqlConnector;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.UpgradeNode;

/// <summary>The server that holds the election and is also the target of fenced writes.</summary>
/// <param name="kind">redis, postgres, mariadb or azurite.</param>
internal sealed class NodeStore(string kind)
{
    public const string ConnectionStringVariable = "UPGRADE_NODE_CONNECTION_STRING";

    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(100);

    private readonly string _connectionString = Environment.GetEnvironmentVariable(ConnectionStringVariable) ??
        throw new InvalidOperationException($"Set {ConnectionStringVariable} to the store's connection string.");

    public bool HasPartitions => SupportsPartitions(kind);

    public static bool SupportsPartitions(string store) => store != "azurite";

    public ElectionBuilder Use(ElectionBuilder election) => kind switch
    {
        "redis" => election.UseRedis(options => options.ConnectionString = _connectionString),
        "postgres" => election.UsePostgres(options => options.ConnectionString = _connectionString),
        "mariadb" => election.UseSql(
            _ => new MySqlConnection(_connectionString),
            options => options.PollPeriod = PollPeriod),
        "azurite" => election.UseAzureBlob(options =>
        {
            options.ConnectionString = _connectionString;
            options.PollPeriod = PollPeriod;
        }),
        _ => throw new InvalidOperationException(
            $"The store '{kind}' is unknown; use redis, postgres, mariadb or azurite."),
    };

    /// <exception cref="StaleTermException">A newer term has written.</exception>
    public Task WriteFencedAsync(Term term) => kind switch
    {
        "redis" => WriteToRedisAsync(term),
        "postgres" => WriteToPostgresAsync(term),
        "azurite" => WriteToBlobLedgerAsync(term),
        _ => WriteToMariaDbAsync(term),
    };

    private async Task WriteToRedisAsync(Term term)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync(
            _connectionString,
            options => options.ConnectTimeout = options.AsyncTimeout = (int)Workload.LeaseDuration.TotalMilliseconds);
        await RedisFence.SetAsync(redis.GetDatabase(), term, "register", term.Token);
    }

    private async Task WriteToPostgresAsync(Term term)
    {
        await using var source = NpgsqlDataSource.Create(_connectionString);
        await using var fenced = await PostgresFencedTransaction.BeginAsync(source, term, Workload.LeaseDuration);
        await fenced.CommitAsync();
    }

    /// <summary>The ledger is the only fenced target that the blob package offers.</summary>
    private async Task WriteToBlobLedgerAsync(Term term)
    {
        await using var store = AzureBlobStore.Create(_connectionString);
        await store.WriteAsync(term, "register", term.Candidate.NodeId, CancellationToken.None);
    }

    private async Task WriteToMariaDbAsync(Term term)
    {
        await using var source = new MySqlDataSource(_connectionString);
        await using var fenced = await SqlFencedTransaction.BeginAsync(
            source, term, new SqlFenceOptions { IdleTimeout = Workload.LeaseDuration });
        await fenced.CommitAsync();
    }
}
