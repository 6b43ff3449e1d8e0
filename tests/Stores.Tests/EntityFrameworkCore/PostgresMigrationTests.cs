using AspireElection.Migrations;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Tests.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace AspireElection.Stores.Tests.EntityFrameworkCore;

/// <summary>The settings under which a context migrates on PostgreSQL.</summary>
public sealed class PostgresMigrationTests(PostgresServer postgres) : IClassFixture<PostgresServer>
{
    [Fact]
    public async Task A_setting_that_the_server_refuses_is_skipped_and_the_others_end_with_the_transaction()
    {
        await using var source = NpgsqlDataSource.Create(postgres.ConnectionString);
        await using var context = new DbContext(ShopHost.AllowManyProviders(new()).UseNpgsql(source).Options);
        await context.Database.OpenConnectionAsync();
        // In milliseconds, three such lease durations are out of the server's range.
        using var transactions = new PostgresMigrationTransactions(context, TimeSpan.FromDays(10));

        await context.Database.BeginTransactionAsync();
        Assert.Equal("0", await ShowAsync(context, "tcp_user_timeout"));
        Assert.Equal("1s", await ShowAsync(context, "client_connection_check_interval"));
        await context.Database.CommitTransactionAsync();

        Assert.Equal("0", await ShowAsync(context, "client_connection_check_interval"));
    }

    private static Task<string> ShowAsync(DbContext context, string setting) =>
        context.Database.SqlQuery<string>($"SELECT current_setting({setting}) AS \"Value\"").SingleAsync();
}
