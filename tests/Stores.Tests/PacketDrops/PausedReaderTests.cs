using System.Data.Common;
using AspireElection.Fencing;
using AspireElection.Tests.EntityFrameworkCore;
using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace AspireElection.Tests.PacketDrops;

/// <summary>To the server, a reader that pauses looks much like one that has vanished.</summary>
[Suite(TestSuite.Faults)]
public sealed class PausedReaderTests(PostgresServer postgres) : IClassFixture<PostgresServer>
{
    private const int RowCount = 100_000;

    [Fact]
    public async Task Each_fence_commits_after_a_pause_of_a_minute_within_a_large_result()
    {
        await using var source = NpgsqlDataSource.Create(postgres.ConnectionString);
        await using var context = new DbContext(ShopHost.AllowManyProviders(new()).UseNpgsql(source).Options);
        await context.Database.OpenConnectionAsync();
        await using var native =
            await PostgresFencedTransaction.BeginAsync(source, TermOf("native"), TimeSpan.FromSeconds(10));
        await using var sql = await SqlFencedTransaction.BeginAsync(source, TermOf("sql"));
        await using var ef = await context.Database.BeginFencedTransactionAsync(TermOf("context"));

        await Task.WhenAll(
            ReadAsync(native.Connection), ReadAsync(sql.Connection), ReadAsync(context.Database.GetDbConnection()));
        await Task.WhenAll(native.CommitAsync(), sql.CommitAsync(), ef.CommitAsync());

        Assert.Equal(3L, await postgres.QueryAsync("SELECT count(*) FROM election_fence WHERE token = 1"));
    }

    private static Term TermOf(string election) => new(election, new CandidateId("node", "first"), 1);

    private async Task ReadAsync(DbConnection connection)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = $"SELECT repeat('x', 1000) FROM generate_series(1, {RowCount})";
        await using var rows = await command.ExecuteReaderAsync();

        // The pause is a slow query elsewhere, as in a job that processes each row.
        await using var other = NpgsqlDataSource.Create($"{postgres.ConnectionString};Command Timeout=120");
        await using var pause = other.CreateCommand("SELECT pg_sleep(60)");
        await pause.ExecuteNonQueryAsync();

        var count = 0;
        while (await rows.ReadAsync())
            count++;
        Assert.Equal(RowCount, count);
    }
}
