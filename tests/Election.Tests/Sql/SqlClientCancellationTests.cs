using System.Globalization;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using Microsoft.Data.SqlClient;

namespace AspireElection.Tests.Sql;

/// <summary>
/// Tests a handover during a statement of Microsoft.Data.SqlClient. The library recognizes a canceled statement by the
/// exception's data, which a later version of the driver could change.
/// </summary>
[Suite(TestSuite.Smoke)]
public sealed class SqlClientCancellationTests
{
    private volatile Task? _statement;

    public SqlClientCancellationTests() =>
        Assert.SkipWhen(IsGlobalizationInvariant, "The driver does not support globalization-invariant mode.");

    private static bool IsGlobalizationInvariant =>
        CultureInfo.GetCultures(CultureTypes.AllCultures).Length == 1;

    [Fact]
    public async Task A_statement_whose_cancellation_is_acknowledged_interrupts_the_run()
    {
        await using var server = SqlServerStub.ThatAcknowledgesCancel();

        var run = await StopLeaderDuringStatementAsync(server);

        Assert.Equal(0, (await GetDriverErrorAsync()).Number);
        Assert.Equal("interrupted", run.Outcome);
    }

    [Theory]
    [InlineData(3980, "interrupted")]
    [InlineData(2627, "failed")]
    public async Task An_error_of_the_server_interrupts_the_run_only_if_it_reports_the_cancellation(
        int number, string outcome)
    {
        await using var server = SqlServerStub.ThatReportsErrorOnCancel(number);

        var run = await StopLeaderDuringStatementAsync(server);

        Assert.Equal(number, (await GetDriverErrorAsync()).Number);
        Assert.Equal(outcome, run.Outcome);
    }

    [Fact]
    public async Task A_connection_that_breaks_during_the_cancellation_fails_the_run()
    {
        await using var server = SqlServerStub.ThatDisconnectsOnCancel();

        var run = await StopLeaderDuringStatementAsync(server);

        Assert.Equal("failed", run.Outcome);
        Assert.StartsWith((await GetDriverErrorAsync()).Message[..30], run.Error, StringComparison.Ordinal);
    }

    private async Task<PastRun> StopLeaderDuringStatementAsync(SqlServerStub server)
    {
        await using var store = new InProcessStore();
        await using var leader = new Replica("a", store, election => election.AddLeaderJob(
            "report", JobSchedule.Every(TimeSpan.FromDays(1)), (_, token) => ExecuteAsync(server, token)));
        await leader.StartAsync();
        await Wait.UntilAsync(
            () => server.HasStatement && _statement is not null,
            "the statement runs",
            () => string.Join('\n', leader.Log),
            TimeSpan.FromMinutes(1));

        await leader.Host.StopAsync();

        return Assert.Single((await leader.StateAsync("report"))!.LastRuns);
    }

    private async Task ExecuteAsync(SqlServerStub server, CancellationToken token)
    {
        await using var connection = new SqlConnection(server.ConnectionString);
        await connection.OpenAsync(token);
        await using var command = new SqlCommand("EXEC build_report", connection) { CommandTimeout = 0 };
        _statement = command.ExecuteNonQueryAsync(token);
        await _statement;
    }

    private Task<SqlException> GetDriverErrorAsync() => Assert.ThrowsAsync<SqlException>(() => _statement!);
}
