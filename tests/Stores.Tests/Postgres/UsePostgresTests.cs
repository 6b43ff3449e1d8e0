using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests <c>UsePostgres</c> with options on a host, as an application would call it.</summary>
[Collection(SharedPostgres.Name)]
public sealed class UsePostgresTests(PostgresServer server) : PostgresFacts(server)
{
    private readonly string _schema = $"s{Guid.NewGuid():N}";

    [Fact]
    public Task Hosts_with_a_connection_string_hand_over_leadership_in_their_schema() =>
        AssertHandoverAsync(election => election.UsePostgres(options =>
        {
            options.ConnectionString = Server.ConnectionString;
            options.Schema = _schema;
        }));

    [Fact]
    public Task Hosts_with_a_connection_name_hand_over_leadership_in_their_schema() =>
        AssertHandoverAsync(election => election.WithConnectionString("db", Server.ConnectionString)
            .UsePostgres("db", options => options.Schema = _schema));

    [Fact]
    public Task A_connection_string_in_the_options_takes_precedence_over_the_name() =>
        AssertHandoverAsync(election => election.UsePostgres("missing", options =>
            (options.ConnectionString, options.Schema) = (Server.ConnectionString, _schema)));

    [Fact]
    public async Task Elections_with_the_same_connection_string_share_a_store_and_migrate_its_database()
    {
        await Server.QueryAsync($"CREATE DATABASE {_schema}");
        var connectionString = $"{Server.ConnectionString};Database={_schema}";
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddElection("a").UsePostgres(options => options.ConnectionString = connectionString)
            .AddSqlMigrations(_ => [new SqlMigration("1.sql", "CREATE TABLE orders (id int)")]);
        builder.AddElection("b").UsePostgres(options => options.ConnectionString = connectionString);
        using var host = builder.Build();

        await host.StartAsync();
        await host.GetElection("a").WaitForJobAsync("migrations").WaitAsync(WaitTimeout);
        await host.StopAsync();

        Assert.Same(host.GetElection("a").Store, host.GetElection("b").Store);
        Assert.Equal(0L, await Server.QueryAsync("SELECT count(*) FROM orders", _schema));
    }

    private async Task AssertHandoverAsync(Action<ElectionBuilder> useStore)
    {
        await TwoHosts.AssertHandoverAsync(useStore);
        Assert.Equal(1, await QueryScalarAsync<long>($"SELECT count(*) FROM {_schema}.election_terms"));
    }
}
