using AspireElection;
using AspireElection.Fencing;
using Npgsql;

namespace Outbox;

/// <summary>Relays the messages of one partition in order. A node runs one instance per partition it owns.</summary>
internal sealed class OutboxRelay(PartitionContext partition, NpgsqlDataSource shop, ILogger<OutboxRelay> logger)
    : BackgroundService
{
    public const int Partitions = 32;

    // Messages are deleted rather than tracked by a checkpoint, because IDs of different keys commit out of order.
    private const string TakeBatch = """
        WITH batch AS (
            DELETE FROM outbox
            WHERE partition = $1 AND id IN (SELECT id FROM outbox WHERE partition = $1 ORDER BY id LIMIT 100)
            RETURNING id, key, body)
        SELECT key, body FROM batch ORDER BY id
        """;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // A batch is not canceled: a handover waits for it, and after a failover the fence rejects it.
        while (!stoppingToken.IsCancellationRequested)
        {
            if (await HasMessagesAsync())
                await RelayBatchAsync();
            else
                await Task.Delay(TimeSpan.FromMilliseconds(500), stoppingToken);
        }
    }

    /// <summary>A fenced transaction writes, so an idle partition is polled without one.</summary>
    private async Task<bool> HasMessagesAsync()
    {
        await using var find = shop.CreateCommand("SELECT EXISTS (SELECT FROM outbox WHERE partition = $1)");
        find.Parameters.AddWithValue(partition.Index);
        return await find.ExecuteScalarAsync() is true;
    }

    private async Task RelayBatchAsync()
    {
        // Throws StaleTermException if a newer owner of this partition has written.
        await using var fenced =
            await PostgresFencedTransaction.BeginAsync(shop, partition.Term, TimeSpan.FromSeconds(10));
        await using var take = new NpgsqlCommand(TakeBatch, fenced.Connection);
        take.Parameters.AddWithValue(partition.Index);
        List<(string Key, string Body)> messages = [];
        await using (var rows = await take.ExecuteReaderAsync())
        {
            while (await rows.ReadAsync())
                messages.Add((rows.GetString(0), rows.GetString(1)));
        }

        foreach (var (key, body) in messages)
            await PublishAsync(fenced.Connection, key, body);
        await fenced.CommitAsync();
        logger.LogInformation("Relayed {Count} messages of partition {Partition}", messages.Count, partition.Index);
    }

    /// <summary>
    /// A real broker is outside the transaction and its fence. It would receive a batch again after a crash or a pause,
    /// so its consumers must skip duplicates.
    /// </summary>
    private async Task PublishAsync(NpgsqlConnection connection, string key, string body)
    {
        await using var publish =
            new NpgsqlCommand("INSERT INTO deliveries (key, body, node, token) VALUES ($1, $2, $3, $4)", connection);
        publish.Parameters.AddWithValue(key);
        publish.Parameters.AddWithValue(body);
        publish.Parameters.AddWithValue(partition.Term.Candidate.NodeId);
        publish.Parameters.AddWithValue(partition.Term.Token);
        await publish.ExecuteNonQueryAsync();
    }
}
