using System.Data.Common;
using AspireElection.Partitions;

namespace Billing;

/// <summary>The tenants, with their zones, their holds, and the times in UTC at which they begin and end.</summary>
internal sealed class Tenants(DbDataSource database)
{
    public async Task CreateTableAsync(CancellationToken cancellationToken)
    {
        await using var create = database.CreateCommand("""
            CREATE TABLE IF NOT EXISTS tenants (
                name text NOT NULL,
                begins timestamp NULL,
                ends timestamp NULL,
                time_zone text NULL,
                is_on_hold boolean NOT NULL DEFAULT false);
            INSERT INTO tenants (name, time_zone)
            SELECT * FROM (
                SELECT 'north' AS name, 'Europe/Oslo' AS time_zone UNION SELECT 'east', 'Asia/Tokyo'
                UNION SELECT 'south', 'Australia/Sydney' UNION SELECT 'west', 'America/Los_Angeles') seed
            WHERE NOT EXISTS (SELECT 1 FROM tenants)
            """);
        await create.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>Includes the tenants that have left, because their last nights may still be owed.</summary>
    public async Task<IEnumerable<PartitionKey>> ListAsync(CancellationToken cancellationToken)
    {
        await using var query = database.CreateCommand("SELECT name, begins, ends, time_zone, is_on_hold FROM tenants");
        await using var row = await query.ExecuteReaderAsync(cancellationToken);
        List<PartitionKey> tenants = [];
        while (await row.ReadAsync(cancellationToken))
        {
            tenants.Add(new PartitionKey(row.GetString(0), Begins: ReadTime(row, 1), Ends: ReadTime(row, 2))
            {
                TimeZone = row.IsDBNull(3) ? null : row.GetString(3),
                IsPaused = row.GetBoolean(4),
            });
        }

        return tenants;
    }

    private static DateTimeOffset? ReadTime(DbDataReader row, int column) =>
        row.IsDBNull(column) ? null : new DateTimeOffset(row.GetDateTime(column), TimeSpan.Zero);
}
