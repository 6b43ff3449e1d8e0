using System.Data.Common;
using System.Globalization;
using AspireElection.Tests.Servers;
using MySqlConnector;
using Npgsql;

namespace AspireElection.Tests.Billing;

/// <summary>The server on which <c>samples/Billing</c> elects and bills.</summary>
/// <param name="kind">The name of the sample's connection string: <c>postgres</c> or <c>mariadb</c>.</param>
internal sealed class BillingDatabase(string kind) : IAsyncDisposable
{
    public RealServer Server { get; } = kind == "postgres" ? new PostgresServer() : new MariaDbServer();

    public string SettingFor(int port) => $"ConnectionStrings__{kind}={Server.ConnectionString};Port={port}";

    public Task<List<Invoice>> ReadInvoicesAsync() => QueryAsync(
        "SELECT tenant, night FROM invoices",
        row => new Invoice(row.GetString(0), DateTimeOffset.Parse(row.GetString(1), CultureInfo.InvariantCulture)));

    public Task SaveAsync(Tenant tenant) => ExecuteAsync($"""
        BEGIN;
        DELETE FROM tenants WHERE name = '{tenant.Name}';
        INSERT INTO tenants (name, begins, ends, time_zone, is_on_hold)
        VALUES ('{tenant.Name}', {Literal(tenant.MidnightOf(tenant.Begins))}, {Literal(tenant.MidnightOf(tenant.Ends))},
            {Literal(tenant.Zone)}, {tenant.IsOnHold});
        COMMIT
        """);

    /// <summary>Makes a tenant's invoices fail, from one date until before another.</summary>
    public Task RejectInvoicesAsync(string tenant, DateOnly from, DateOnly until) => ExecuteAsync($"""
        ALTER TABLE invoices ADD CONSTRAINT rejected
        CHECK (tenant <> '{tenant}' OR left(night, 10) < '{from:O}' OR left(night, 10) >= '{until:O}')
        """);

    public Task AcceptInvoicesAsync() => ExecuteAsync("ALTER TABLE invoices DROP CONSTRAINT rejected");

    /// <summary>Ends every session, including those of the election.</summary>
    public async Task EndSessionsAsync()
    {
        var list = Server is PostgresServer
            ? "SELECT 'SELECT pg_terminate_backend(' || pid || ')' FROM pg_stat_activity " +
                "WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
            : "SELECT CONCAT('KILL ', id) FROM information_schema.processlist WHERE id <> CONNECTION_ID()";
        foreach (var end in await QueryAsync(list, row => row.GetString(0)))
        {
            try
            {
                await ExecuteAsync(end);
            }
            catch (MySqlException gone) when (gone.ErrorCode == MySqlErrorCode.NoSuchThread)
            {
                // The session has ended by itself.
            }
        }
    }

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    private static string Literal(object? value) => value is null ? "NULL" : $"'{value:s}'";

    private async Task ExecuteAsync(string sql) => await QueryAsync(sql, _ => true);

    private async Task<List<T>> QueryAsync<T>(string sql, Func<DbDataReader, T> read)
    {
        var unpooled = $"{Server.ConnectionString};Pooling=false";
        await using DbConnection connection =
            Server is PostgresServer ? new NpgsqlConnection(unpooled) : new MySqlConnection(unpooled);
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        await using var reader = await command.ExecuteReaderAsync();
        List<T> rows = [];
        while (await reader.ReadAsync())
            rows.Add(read(reader));
        return rows;
    }
}
