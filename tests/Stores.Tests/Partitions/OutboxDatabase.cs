using AspireElection.Partitions;
using Npgsql;

namespace AspireElection.Tests.Partitions;

/// <summary>
/// The tables of <c>samples/Outbox</c>. Each deposit adds 1 to an account and puts the new balance into the outbox, so
/// the messages of an account must be delivered as 1, 2, 3 and so on.
/// </summary>
internal sealed class OutboxDatabase(string connectionString) : IAsyncDisposable
{
    public const int Partitions = 32;

    /// <summary>Three accounts of each partition, most of which the sample writes to as well.</summary>
    private static readonly string[] Accounts =
    [
        .. Enumerable.Range(0, 1000).Select(number => $"account-{number}")
            .GroupBy(account => PartitionHash.IndexOf(account, Partitions))
            .SelectMany(accounts => accounts.Take(3)),
    ];

    private readonly NpgsqlDataSource _source = NpgsqlDataSource.Create(connectionString);

    /// <summary>The SQL equivalent of <see cref="PartitionHash.IndexOf"/> for the column <c>key</c>.</summary>
    public static string IndexOfKey(int count) =>
        $"('x' || left(encode(sha256(convert_to(key, 'UTF8')), 'hex'), 8))::bit(32)::bigint % {count}";

    public ValueTask<NpgsqlConnection> OpenAsync() => _source.OpenConnectionAsync();

    /// <summary>Adds three messages to every partition, unless the relays are far behind.</summary>
    /// <param name="connection">The connection of a transaction, which always adds them.</param>
    public async Task DepositAsync(NpgsqlConnection? connection = null)
    {
        if (connection is null && await IsTrueAsync($"SELECT count(*) > {Accounts.Length} FROM outbox"))
            return;
        await using var deposit = connection?.CreateCommand() ?? _source.CreateCommand();
        deposit.CommandText = $"""
            WITH account AS (
                INSERT INTO accounts SELECT unnest($1), 1
                ON CONFLICT (id) DO UPDATE SET balance = accounts.balance + 1 RETURNING id AS key, balance)
            INSERT INTO outbox (partition, key, body) SELECT {IndexOfKey(Partitions)}, key, balance FROM account
            """;
        deposit.Parameters.AddWithValue(Accounts);
        await deposit.ExecuteNonQueryAsync();
    }

    public async Task<bool> IsTrueAsync(string sql)
    {
        await using var query = _source.CreateCommand(sql);
        return await query.ExecuteScalarAsync() is true;
    }

    /// <summary>Returns whether a session of the node matches a condition on <c>pg_stat_activity</c>.</summary>
    public Task<bool> HasSessionAsync(string node, string condition) =>
        IsTrueAsync($"SELECT EXISTS (SELECT FROM pg_stat_activity WHERE application_name = '{node}' AND {condition})");

    /// <summary>Returns the node that has last relayed each partition.</summary>
    public Task<List<string>> ReadRelayingNodesAsync() => ReadAsync(
        "SELECT node_id FROM election_fence WHERE election LIKE 'shop..OutboxRelay..%'", row => row.GetString(0));

    /// <summary>Checks the deliveries against the accounts and the outbox, and returns them.</summary>
    public async Task<List<Delivery>> AssertDeliveriesAsync()
    {
        var deliveries = await ReadAsync(
            "SELECT key, body::bigint, node, token FROM deliveries ORDER BY id",
            row => new Delivery(row.GetString(0), row.GetInt64(1), row.GetString(2), row.GetInt64(3)));
        foreach (var partition in deliveries.GroupBy(delivery => PartitionHash.IndexOf(delivery.Key, Partitions)))
        {
            foreach (var (earlier, later) in partition.Zip(partition.Skip(1)))
            {
                if (later.Token < earlier.Token || (later.Token == earlier.Token && later.Node != earlier.Node))
                    Assert.Fail($"Partition {partition.Key} accepted {later} after {earlier}.");
            }
        }

        // The sample keeps depositing until it exits, so its last messages may still be in the outbox.
        var pending = await ReadAsync(
            "SELECT key, body::bigint FROM outbox ORDER BY id", row => (row.GetString(0), row.GetInt64(1)));
        var messages = deliveries.Select(delivery => (delivery.Key, delivery.Balance)).Concat(pending)
            .ToLookup(message => message.Item1, message => message.Item2);
        foreach (var (account, balance) in
            await ReadAsync("SELECT id, balance FROM accounts", row => (row.GetString(0), row.GetInt32(1))))
            Assert.Equal(Enumerable.Range(1, balance).Select(number => (long)number), messages[account]);
        return deliveries;
    }

    public async Task<List<T>> ReadAsync<T>(string sql, Func<NpgsqlDataReader, T> read)
    {
        await using var query = _source.CreateCommand(sql);
        await using var rows = await query.ExecuteReaderAsync();
        List<T> result = [];
        while (await rows.ReadAsync())
            result.Add(read(rows));
        return result;
    }

    public ValueTask DisposeAsync() => _source.DisposeAsync();

    internal sealed record Delivery(string Key, long Balance, string Node, long Token);
}
