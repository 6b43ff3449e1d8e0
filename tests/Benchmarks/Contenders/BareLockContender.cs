using Npgsql;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// Acquires plain PostgreSQL advisory locks in one statement on an open session. This is the lower bound for an
/// election on PostgreSQL.
/// </summary>
internal sealed class BareLockContender(NpgsqlConnection session, string seat, int seats) : WaitingContender
{
    public override Task ResignAsync() => ExecuteAsync("SELECT pg_advisory_unlock_all()");

    protected override async Task TakeAsync()
    {
        await ExecuteAsync($"SELECT count(pg_advisory_lock(hashtext('{seat}'), i)) FROM generate_series(1, {seats}) i");
        Stamps.SayLeads();
    }

    private async Task ExecuteAsync(string sql)
    {
        await using var command = new NpgsqlCommand(sql, session) { CommandTimeout = 0 };
        await command.ExecuteNonQueryAsync();
    }
}
