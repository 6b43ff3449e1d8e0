using System.Diagnostics;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Busy;

/// <summary>Tests a PostgreSQL session that ends before its leader has noticed that the thread pool is full.</summary>
public sealed class EndedSessionTests
{
    [Theory, AlsoTimed]
    [InlineData("job", 1)]
    [InlineData("12", 12)]
    public async Task Work_that_has_just_filled_the_pool_is_canceled_as_soon_as_its_session_ends(string work, int runs)
    {
        await using var server = new PostgresServer();
        await server.StartAsync();
        var worker = new BusyWorker("postgres", server.ConnectionString)
        {
            Work = work,
            LeaseDuration = TimeSpan.FromMinutes(1),
        };
        await using var leader = worker.Start();
        await BusyWorker.UntilPrintedAsync(leader, "blocking");

        await server.QueryAsync("SELECT count(pg_terminate_backend(backend_pid)) FROM election_terms");
        var sinceEnd = Stopwatch.StartNew();
        await BusyWorker.UntilPrintedAsync(leader, "canceled", runs);

        Assert.InRange(sinceEnd.Elapsed, TimeSpan.Zero, worker.LeaseDuration / 3);
        TimingBounds.AssertAtMost(TimeSpan.FromMilliseconds(200), sinceEnd.Elapsed, "Canceling the work");
    }
}
