using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;

namespace AspireElection.Tests.Sql;

/// <summary>Tests a handover while a job waits for SQL Server.</summary>
[Collection<SqlOnSqlServer>, Suite(TestSuite.SqlServer)]
public sealed class SqlServerHandoverTests(SqlServerDatabase database) : SqlTestBase(database)
{
    private string Starts => $"{Table}_starts";

    [Fact]
    public async Task A_handover_during_WAITFOR_DELAY_interrupts_the_run_and_the_successor_repeats_it()
    {
        await Database.QueryAsync($"CREATE TABLE {Starts} (n int)");
        await using var first = await new Replica("a", Open(), AddReport).LeadAsync();
        await using var second = await new Replica("b", Open(), AddReport).StartAsync();
        await UntilStartsAsync(1);

        await first.Host.StopAsync();
        await UntilStartsAsync(2);
        await second.Host.StopAsync();

        var state = await second.StateAsync("report");
        Assert.Equal("interrupted", state!.LastRuns[^1].Outcome);
        Assert.DoesNotContain(
            first.Log.Concat(second.Log), line => line.Contains("failed in term", StringComparison.Ordinal));
    }

    private void AddReport(ElectionBuilder election) =>
        election.AddLeaderJob("report", JobSchedule.Every(TimeSpan.FromDays(1)), ReportAsync);

    private async Task ReportAsync(JobContext context, CancellationToken token)
    {
        await using var connection = Database.CreateConnection();
        await connection.OpenAsync(token);
        await using var command = connection.CreateCommand();
        // The row shows that the batch has reached the server, without a permission to view its sessions.
        command.CommandText = $"INSERT INTO {Starts} VALUES (1); WAITFOR DELAY '00:10:00'";
        command.CommandTimeout = 0;
        await command.ExecuteNonQueryAsync(token);
    }

    private Task UntilStartsAsync(int count) =>
        Wait.UntilAsync(async () => await Database.CountAsync(Starts) == count, $"the job has started {count} times");
}
