using AspireElection.Hosting;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Postgres;

/// <summary>
/// Tests how <see cref="ElectionOptions.FailoverOnDisconnect"/> affects the failover after a leader's session ends.
/// </summary>
[Collection(SharedPostgres.Name)]
public sealed class DisconnectTests(PostgresServer server) : PostgresFacts(server)
{
    [Fact]
    public async Task Without_FailoverOnDisconnect_a_late_node_waits_for_the_leaders_lease_duration()
    {
        var leaseDuration = TestLeases.Short;
        await Acquire(CreateStore(), CreateCandidacy("node-1", leaseDuration));
        var ended = Clock.GetTimestamp();
        await TerminateHolderAsync();
        var next = await Acquire(CreateStore(), CreateExpiryWaitingCandidacy("node-2", leaseDuration / 2));
        Assert.InRange(Clock.GetElapsedTime(ended, next.AnchoredAt), leaseDuration, TimeSpan.MaxValue);
    }

    [Fact]
    public async Task Without_FailoverOnDisconnect_a_release_or_a_reconnecting_leader_causes_no_wait()
    {
        var (store, candidacy) = (CreateStore(), CreateExpiryWaitingCandidacy("node-1", LongLease));
        var first = await Acquire(store, candidacy);
        await TerminateHolderAsync();
        await Until(async () => await TryRenewAsync(store, first.Term) == RenewAnswer.Lost, "the leader notices");
        var second = await Acquire(store, candidacy);

        var next = Acquire(CreateStore(), CreateExpiryWaitingCandidacy("node-2", LongLease));
        await UntilWaiting(1);
        await store.ReleaseAsync(second.Term, TestCancellation);
        Assert.True((await next).PreviousTermReleased);
    }

    [Fact]
    public async Task By_default_failover_is_immediate_and_the_logged_leaderless_time_starts_when_the_session_ends()
    {
        await using var proxy = new TcpProxy(Server.Port);
        await Acquire(CreateStore(Through(proxy)), CreateCandidacy("node-1"));
        var log = new CapturingLogger();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log);
        builder.AddElection(Election, options => (options.NodeId, options.WarmUp) = ("node-2", false))
            .UsePostgres(Source);
        using var host = builder.Build();
        await host.StartAsync(TestCancellation);
        await UntilWaiting(1);
        await Until(() => host.GetElection(Election).Leader is not null, "node-2 sees the leader");

        proxy.Cut();
        await Until(
            () => string.Concat(log.Lines).Contains("There was no leader", StringComparison.Ordinal),
            "the failover is logged");
        Assert.Matches(
            "node-1 lost its database session; node-2 acquired .* There was no leader for .* m?s after its session " +
            @"ended, and at most \d+\.\d s after its last renewal",
            string.Concat(log.Lines));
        await host.StopAsync(TestCancellation);
    }

    private Candidacy CreateExpiryWaitingCandidacy(string node, TimeSpan leaseDuration) =>
        new(Election, new CandidateId(node, $"{node}-first"), leaseDuration) { WaitsForExpiry = true };
}
