using System.Data.Common;
using Npgsql;

namespace AspireElection.Benchmarks.CatchUp;

/// <summary>The table to which every library's job writes.</summary>
internal static class Invoices
{
    public static async Task CreateTableAsync(NpgsqlDataSource database, bool hasUniqueIndex)
    {
        var index = hasUniqueIndex ? ", UNIQUE (tenant, night)" : "";
        await using var create =
            database.CreateCommand($"CREATE TABLE invoices (tenant text, night timestamptz{index})");
        await create.ExecuteNonQueryAsync();
    }

    public static async Task AddAsync(
        Func<string, DbCommand> createCommand, string tenant, DateTimeOffset night, CancellationToken cancellationToken)
    {
        await using var insert = createCommand("INSERT INTO invoices VALUES ($1, $2) ON CONFLICT DO NOTHING");
        insert.Parameters.Add(new NpgsqlParameter<string> { TypedValue = tenant });
        insert.Parameters.Add(new NpgsqlParameter<DateTimeOffset> { TypedValue = night });
        await insert.ExecuteNonQueryAsync(cancellationToken);
    }
}
