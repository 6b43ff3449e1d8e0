using Npgsql;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>Advisory locks of PostgreSQL and nothing else, all in one statement of one open session: the least that an election there can take.</summary>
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
