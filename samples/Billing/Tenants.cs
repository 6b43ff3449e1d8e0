using System.Data.Common;
using AspireElection.Partitions;

namespace Billing;

/// <summary>The tenants, with the times in UTC at which their contracts begin and end.</summary>
internal sealed class Tenants(DbDataSource database)
{
    public async Task CreateTableAsync(CancellationToken cancellationToken)
    {
        await using var create = database.CreateCommand("""
            CREATE TABLE IF NOT EXISTS tenants (name text NOT NULL, begins timestamp NULL, ends timestamp NULL);
            INSERT INTO tenants (name)
            SELECT name FROM (SELECT 'north' AS name UNION SELECT 'east' UNION SELECT 'south' UNION SELECT 'west') seed
            WHERE NOT EXISTS (SELECT 1 FROM tenants)
            """);
        await create.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>Includes the tenants that have left, because their last nights may still be owed.</summary>
    public async Task<IEnumerable<PartitionKey>> ListAsync(CancellationToken cancellationToken)
    {
        await using var query = database.CreateCommand("SELECT name, begins, ends FROM tenants");
        await using var row = await query.ExecuteReaderAsync(cancellationToken);
        List<PartitionKey> tenants = [];
        while (await row.ReadAsync(cancellationToken))
            tenants.Add(new PartitionKey(row.GetString(0), Begins: ReadTime(row, 1), Ends: ReadTime(row, 2)));

        return tenants;
    }

    private static DateTimeOffset? ReadTime(DbDataReader row, int column) =>
        row.IsDBNull(column) ? null : new DateTimeOffset(row.GetDateTime(column), TimeSpan.Zero);
}
