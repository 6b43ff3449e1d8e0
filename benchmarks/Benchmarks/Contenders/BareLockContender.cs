using Npgsql;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// Acquires plain PostgreSQL advisory locks in one statement on an open session. This is the lower bound for an
/// election on PostgreSQL.
/// </summary>
internal sealed class BareLockContender(NpgsqlConnection session, string lockName, int lockCount) : WaitingContender
{
    public override Task ResignAsync() => ExecuteAsync("SELECT pg_advisory_unlock_all()");

    protected override async Task AcquireAsync()
    {
        await ExecuteAsync(
            $"SELECT count(pg_advisory_lock(hashtext('{lockName}'), i)) FROM generate_series(1, {lockCount}) i");
        ContenderEvents.ReportLeading();
    }

    private async Task ExecuteAsync(string sql)
    {
        await using var command = new NpgsqlCommand(sql, session) { CommandTimeout = 0 };
        await command.ExecuteNonQueryAsync();
    }
}
