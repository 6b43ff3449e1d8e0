using Npgsql;

namespace Tenants;

/// <summary>The list of tenants, and where their databases are.</summary>
internal sealed class Catalog(NpgsqlDataSource database, IConfiguration settings)
{
    public async Task<IEnumerable<string>> ListAsync(CancellationToken token)
    {
        await using var select = database.CreateCommand("SELECT array(SELECT key FROM tenants)");
        return (string[])(await select.ExecuteScalarAsync(token))!;
    }

    public async Task AddAsync(string key, CancellationToken token)
    {
        await using var insert = database.CreateCommand("INSERT INTO tenants VALUES ($1) ON CONFLICT DO NOTHING");
        insert.Parameters.AddWithValue(key);
        await insert.ExecuteNonQueryAsync(token);
    }

    /// <summary>For a schema per tenant, set <c>SearchPath</c> instead of <c>Database</c>.</summary>
    public string ConnectionStringOf(string key) =>
        new NpgsqlConnectionStringBuilder(settings.GetConnectionString("catalog")) { Database = $"tenant_{key}" }
            .ConnectionString;
}
