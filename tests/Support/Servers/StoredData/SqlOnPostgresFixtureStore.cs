using AspireElection.Tests.Servers;

namespace AspireElection.Tests.StoredData.Stores;

/// <summary>The SQL store's records in PostgreSQL.</summary>
internal sealed class SqlOnPostgresFixtureStore(PostgresServer server) : PostgresTablesFixtureStore(server)
{
    public override string Name => "sql-on-postgres";
}
