using System.Text.RegularExpressions;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>Tests the pings that keep a proxy from closing the leader's dedicated connection.</summary>
public sealed class LeaderPingTests(RedisServer server) : RedisTests(server)
{
    private readonly TestIssuer _issuer = new();

    public enum CloseCause
    {
        ServerKill,
        ProxyReset,
        Release,
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _issuer.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_term_with_failover_on_disconnect_outlasts_the_idle_timeout_of_a_proxy(bool usesTls)
    {
        var redis = await StartServerAsync(usesTls);
        await using var proxy = new IdleTimeoutProxy(redis.Port, TimeSpan.FromSeconds(30));
        await using var client = await ConnectThroughAsync(proxy, redis);
        await using var store = new RedisStore(client);
        var log = new CapturingLogger(LogLevel.Warning);
        var options = new ElectionOptions { NodeId = "node-1", LeaseDuration = LongLease, FailoverOnDisconnect = true };
        await using var node = new Candidate(Election, store, options, log);
        var leadership = await node.UntilLeadingAsync().WaitAsync(WaitTimeout);
        await UntilSubscribedAsync(redis, leadership.Term);

        // A single ping would be enough for the first timeout.
        await proxy.WaitForTimeoutAsync();
        await proxy.WaitForTimeoutAsync();

        Assert.Null(leadership.EndedBecause);
        Assert.Equal(1, await CountSubscribersAsync(redis, leadership.Term));
        Assert.Empty(log.Lines);
    }

    [Theory]
    [InlineData(CloseCause.ServerKill, false)]
    [InlineData(CloseCause.ServerKill, true)]
    [InlineData(CloseCause.ProxyReset, false)]
    [InlineData(CloseCause.ProxyReset, true)]
    [InlineData(CloseCause.Release, false)]
    [InlineData(CloseCause.Release, true)]
    public async Task A_ping_that_races_a_close_neither_throws_nor_keeps_the_term(CloseCause cause, bool usesTls)
    {
        var redis = await StartServerAsync(usesTls);
        await using var proxy = new TcpProxy(redis.Port);
        for (var round = 0; round < 10; round++)
        {
            await using var client = await ConnectThroughAsync(proxy, redis);
            var clock = new ManualPingClock();
            await using var store = new RedisStore(client, clock);
            var candidacy = new Candidacy($"{Election}-{round}", new CandidateId("node-1", "1"), LongLease)
            {
                FailoverOnDisconnect = true,
            };
            var term = (await Acquire(store, candidacy)).Term;
            await Until(() => clock.HasTimer, "the leader has scheduled its pings");
            var pings = Task.Factory.StartNew(() => PingThroughClose(clock), TaskCreationOptions.LongRunning);
            await UntilPingedAsync(redis);

            await CloseAsync(store, term);

            await pings.WaitAsync(WaitTimeout);
            await Until(async () => await CountSubscribersAsync(redis, term) == 0, "the server has no subscriber");
            await Until(async () => await TryRenewAsync(store, term) == RenewAnswer.Lost, "the term has ended");
            // A timer's callback can still run after the timer and the connection were disposed.
            clock.Ping();
        }

        async Task CloseAsync(RedisStore store, Term term)
        {
            switch (cause)
            {
                case CloseCause.ServerKill:
                    await redis.Admin.ExecuteAsync("CLIENT", "KILL", "TYPE", "pubsub");
                    break;
                case CloseCause.ProxyReset:
                    proxy.Cut();
                    break;
                default:
                    await store.ReleaseAsync(term, TestCancellation);
                    break;
            }
        }
    }

    /// <summary>Pings without a pause until the store disposes its timer, and while it disposes the rest.</summary>
    private static void PingThroughClose(ManualPingClock clock)
    {
        var startedAt = Clock.GetTimestamp();
        while (!clock.IsTimerDisposed)
        {
            Assert.True(Clock.GetElapsedTime(startedAt) < WaitTimeout, "The leader has not noticed the close.");
            clock.Ping();
            Thread.Yield();
        }

        for (var late = 0; late < 100; late++)
            clock.Ping();
    }

    private static async Task<ConnectionMultiplexer> ConnectThroughAsync(TcpProxy proxy, TestedServer redis)
    {
        // By default, the client pings its own connections only once a minute.
        var options = ConfigurationOptions.Parse(
            $"127.0.0.1:{proxy.Port},ssl={redis.UsesTls},password={redis.Password},keepAlive=5");
        options.CertificateValidation += (_, certificate, _, _) => certificate?.Subject == "CN=localhost";
        return await ConnectionMultiplexer.ConnectAsync(options);
    }

    private static Task UntilSubscribedAsync(TestedServer redis, Term term) =>
        Until(async () => await CountSubscribersAsync(redis, term) == 1, "the leader subscribes");

    /// <summary>The leader's dedicated connection is the only subscriber without a client name.</summary>
    private static Task UntilPingedAsync(TestedServer redis) => Until(
        async () =>
            Regex.IsMatch(await redis.Admin.TextAsync("CLIENT", "LIST", "TYPE", "pubsub"), " name= .* cmd=ping "),
        "the server has received a ping from the leader");

    private static Task<long> CountSubscribersAsync(TestedServer redis, Term term) =>
        redis.Admin.Multiplexer.GetServers()[0].CountLeaderSubscribersAsync(term.Election, term.Token);

    private async Task<TestedServer> StartServerAsync(bool usesTls)
    {
        var tlsPort = FreePorts.Next();
        var redis = DisposeAfterTest(RedisServer.CreateWithTls(tlsPort, _issuer.Issue()));
        await redis.StartAsync();
        var admin = await ConnectAsync(redis.AdminConnectionString);
        return new(usesTls ? tlsPort : redis.Port, usesTls, redis.Password, admin.GetDatabase());
    }

    private sealed record TestedServer(int Port, bool UsesTls, string Password, IDatabase Admin);
}
