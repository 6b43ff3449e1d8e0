using AspireElection.Partitions;
using Npgsql;

namespace Outbox;

/// <summary>Simulates the application: changes an account every second, and adds a message about it.</summary>
internal sealed class Depositor(NpgsqlDataSource shop) : BackgroundService
{
    // The account's row is locked before the message gets its ID, so the messages of one key commit in ID order.
    private const string Deposit = """
        WITH account AS (
            INSERT INTO accounts VALUES ($1, 1)
            ON CONFLICT (id) DO UPDATE SET balance = accounts.balance + 1 RETURNING id, balance)
        INSERT INTO outbox (partition, key, body) SELECT $2, id, balance FROM account
        """;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var account = $"account-{Random.Shared.Next(100)}";
            await using var deposit = shop.CreateCommand(Deposit);
            deposit.Parameters.AddWithValue(account);
            deposit.Parameters.AddWithValue(PartitionHash.IndexOf(account, OutboxRelay.Partitions));
            await deposit.ExecuteNonQueryAsync(stoppingToken);
        }
    }
}
