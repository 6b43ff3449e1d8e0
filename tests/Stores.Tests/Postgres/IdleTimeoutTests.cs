using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests a follower with default options behind a proxy that closes idle connections.</summary>
public sealed class IdleTimeoutTests : DedicatedServerFacts
{
    private const string ListeningBackend =
        "SELECT coalesce(max(pid), 0) FROM pg_stat_activity WHERE application_name = 'AspireElection observer'";

    [Fact]
    public async Task A_quiet_follower_listens_again_without_logging_and_still_reports_a_stopped_server()
    {
        await using var proxy = new IdleTimeoutProxy(Server.Port, TimeSpan.FromSeconds(30));
        // The leader is a bare store, so that the follower has the only listening session.
        var leaderStore = CreateStore();
        var grant = await Acquire(leaderStore, CreateCandidacy("node-1"));
        var log = new CapturingLogger(LogLevel.Information);
        var options = new ElectionOptions { NodeId = "node-2" };
        await using var follower = new Candidate(Election, CreateStore(Through(proxy)), options, log);
        await follower.StartAsync();
        await UntilWaiting(1);
        await Until(() => log.Lines.Any(line => line.Contains("node-1")), "the follower logs its leader");
        var linesAtStart = log.Lines.ToList();

        // The second timeout closes the session that has replaced the first.
        await UntilListeningSessionIsReplacedAsync();
        await UntilListeningSessionIsReplacedAsync();

        Assert.Equal(linesAtStart, log.Lines);
        Assert.Equal("node-1", follower.Leader?.NodeId);

        await Server.StopAsync();
        await Until(() => log.Lines.Any(line => line.Contains("store is unavailable")), "the outage is logged");

        async Task UntilListeningSessionIsReplacedAsync()
        {
            var before = await QueryScalarAsync<int>(ListeningBackend);
            Assert.NotEqual(0, before);
            await Wait.UntilAsync(
                async () =>
                {
                    Assert.Equal(RenewAnswer.Renewed, await Renew(leaderStore, grant));
                    var backend = await QueryScalarAsync<int>(ListeningBackend);
                    return backend != 0 && backend != before;
                },
                "the follower listens on a new session",
                within: TimeSpan.FromMinutes(2));
        }
    }
}
