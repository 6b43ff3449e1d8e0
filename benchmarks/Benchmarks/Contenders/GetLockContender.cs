using MySqlConnector;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// Waits for a plain <c>GET_LOCK</c> on an open session. This is the lower bound for an election on MariaDB.
/// </summary>
internal sealed class GetLockContender(MySqlConnection session, string lockName) : WaitingContender
{
    public override Task ResignAsync() => ExecuteAsync($"SELECT RELEASE_LOCK('{lockName}')");

    protected override async Task AcquireAsync()
    {
        await ExecuteAsync($"SELECT GET_LOCK('{lockName}', 3600)");
        ContenderEvents.ReportLeading();
    }

    private async Task ExecuteAsync(string sql)
    {
        await using var command = new MySqlCommand(sql, session) { CommandTimeout = 0 };
        if (await command.ExecuteScalarAsync() is not (1 or 1L))
            throw new InvalidOperationException($"{sql} did not return 1");
    }
}
