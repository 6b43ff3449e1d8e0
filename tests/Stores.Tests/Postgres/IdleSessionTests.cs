using AspireElection.Stores.Postgres;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests that a session that waits on its socket misses nothing that Npgsql has already received.</summary>
public sealed class IdleSessionTests : DedicatedServerFacts
{
    [Theory]
    [InlineData("Disable")]
    [InlineData("Require")]
    public async Task An_idle_session_receives_a_whole_burst_of_notifications_and_then_notices_its_end(string sslMode)
    {
        const int Burst = 100;
        using var certificate = await Server.EnableTlsAsync();
        await using var source = NpgsqlDataSource.Create($"{Server.ConnectionString};SSL Mode={sslMode}");
        using var connections =
            new StoreConnections(new DataSourceChoice(source), new PostgresErrors(source.ConnectionString), Clock);
        await using var session = await connections.OpenSessionAsync(LongLease, LongLease, TestCancellation);
        var received = 0;
        session.Connection.Notification += (_, _) => Interlocked.Increment(ref received);
        await session.Connection.RunAsync([new("LISTEN burst")], TestCancellation);
        var backend = session.Connection.ProcessID;
        var ended = IdleUntilEndAsync(session);

        await Server.QueryAsync($"SELECT count(pg_notify('burst', n::text)::text) FROM generate_series(1, {Burst}) n");
        await Until(() => Volatile.Read(ref received) == Burst, "all notifications are received");
        await Server.QueryAsync($"SELECT pg_terminate_backend({backend})");

        Assert.IsType<NpgsqlException>(await ended.WaitAsync(WaitTimeout), exactMatch: false);
    }

    private static async Task<Exception> IdleUntilEndAsync(DedicatedSession session)
    {
        var signal = new WakeSignal(Clock, TimeSpan.FromSeconds(1));
        Exception? end = null;
        while (end is null)
            end = await session.IdleAsync(signal, long.MaxValue);
        return end;
    }
}
