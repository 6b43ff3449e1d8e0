using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.StoredData.Stores;

/// <summary>The tables of the PostgreSQL store, its fence and its SQL migrations.</summary>
internal sealed class PostgresFixtureStore(PostgresServer server) : PostgresTablesFixtureStore(server)
{
    public override string Name => "postgres";

    public override IEnumerable<string> Parts => [.. base.Parts, "sql-history", "renewals"];

    /// <summary>The application's login. The fixture is always restored by the server's owner.</summary>
    public string ConnectionString { get; init; } = server.ConnectionString;

    public override void Use(ElectionBuilder election)
    {
        election.Services.AddSingleton(_ => NpgsqlDataSource.Create(ConnectionString));
        election.UsePostgres(options => options.ConnectionString = ConnectionString);
    }

    public override async Task WriteFencedAsync(Term term)
    {
        await using var source = NpgsqlDataSource.Create(ConnectionString);
        await using var fenced = await PostgresFencedTransaction.BeginAsync(source, term, TimeSpan.FromSeconds(30));
        await fenced.CommitAsync();
    }
}
