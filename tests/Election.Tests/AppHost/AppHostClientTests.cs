using System.Net;
using System.Net.Sockets;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Testing;
using AspireElection.Tests.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.AppHost;

/// <summary>Tests a replica's side of the connection, with the test acting as the AppHost.</summary>
public sealed class AppHostClientTests : IAsyncLifetime
{
    private const string Token = "a token of some length";

    private readonly TestElection _test = new();
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(1));
    private readonly CapturingLogger _log = new(LogLevel.Warning);
    private IHost? _host;

    public ValueTask InitializeAsync()
    {
        _listener.Start();
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        if (_host is not null)
            await _host.StopAsync();
        _host?.Dispose();
        _listener.Dispose();
        _timeout.Dispose();
        await _test.DisposeAsync();
    }

    [Fact]
    public void Without_the_endpoint_variable_nothing_is_registered()
    {
        var services = new ServiceCollection();
        AppHostClient.AddTo(services, "shop", name => name == AppHostProtocol.TokenVariable ? Token : null);
        Assert.Empty(services);
    }

    [Theory]
    [InlineData(false, "The key source returns no keys.")]
    [InlineData(true, "they did not exist at that occurrence: north")]
    public async Task A_request_that_runs_no_key_says_whether_the_source_returns_any(bool hasKey, string reason)
    {
        PartitionKey[] keys = hasKey ? [new("north", Begins: DateTimeOffset.UtcNow.AddDays(1))] : [];
        await _test.LeadAsync(await StartAsync(add: election => election.AddPartitionedJob(
            "bill",
            JobSchedule.Cron("0 2 * * *"),
            (_, _) => Task.FromResult(keys.AsEnumerable()),
            (_, _) => Task.CompletedTask)));
        using var replica = await AcceptAsync();

        var response = await RequestAsync(replica, AppHostProtocol.Run, "shop", "bill");

        Assert.Equal(("ok", "0"), (response[0], response.ElementAtOrDefault(3)));
        Assert.Contains(reason, response[4], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_replica_reports_its_role_and_resigns_only_while_it_leads()
    {
        var node = await StartAsync();
        using var replica = await AcceptAsync();
        Assert.Equal(["error", "is not the leader"], await RequestAsync(replica, "resign", "shop"));
        Assert.Equal(["error", "is not the leader"], await RequestAsync(replica, "pause-renewals", "shop"));

        await _test.LeadAsync(node);
        var leadership = node.Leadership!;
        Assert.Equal(["ok", "leader", $"{leadership.Token}", ""], await RequestAsync(replica, "status", "shop"));
        Assert.Equal("leader", (await RequestAsync(replica, "status", ""))[1]);
        Assert.Equal(["ok", $"is resigning term {leadership.Token}"], await RequestAsync(replica, "resign", "shop"));
        await Wait.UntilAsync(() => leadership.EndedBecause == LossReason.Resigned, "the leader has resigned");
    }

    [Fact]
    public async Task A_standby_replica_reports_the_role_standby()
    {
        (await StartAsync()).Standby = true;
        using var replica = await AcceptAsync();

        await Wait.UntilAsync(
            async () => await RequestAsync(replica, "status", "shop") is ["ok", "standby", ..], "the role is standby");
    }

    [Fact]
    public async Task Pausing_renewals_makes_the_store_refuse_them()
    {
        var node = await StartAsync();
        using var replica = await AcceptAsync();
        await _test.LeadAsync(node);
        var term = node.Leadership!.Term;

        Assert.Equal("ok", (await RequestAsync(replica, "pause-renewals", "shop"))[0]);

        await Assert.ThrowsAsync<StoreUnavailableException>(async () =>
            await node.Store.RenewAsync(term, node.LeaseDuration, _timeout.Token));
        await Assert.ThrowsAsync<StoreUnavailableException>(async () =>
            await node.Store.ReleaseAsync(term, _timeout.Token));
    }

    [Theory]
    [InlineData(0.5, 2)]
    [InlineData(2, 3)]
    [InlineData(2.5, 5)]
    [InlineData(10, 15)]
    [InlineData(600, 300)]
    public void A_pause_outlasts_the_lease_but_not_five_minutes(double leaseSeconds, double pauseSeconds) =>
        Assert.Equal(pauseSeconds, AppHostCommands.GetPause(TimeSpan.FromSeconds(leaseSeconds)).TotalSeconds);

    [Fact]
    public async Task An_invalid_request_is_refused_with_its_reason()
    {
        await StartAsync();
        using var replica = await AcceptAsync();

        Assert.Equal(["error", "has no election 'mail'; it has: shop"], await RequestAsync(replica, "status", "mail"));
        Assert.Equal(["error", "received an incomplete request"], await RequestAsync(replica, "status"));
        Assert.StartsWith(
            "does not support the command 'kill'",
            (await RequestAsync(replica, "kill", "shop"))[1],
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_replica_reconnects_without_a_warning_after_the_AppHost_closes_the_connection()
    {
        await StartAsync();
        (await AcceptAsync()).Dispose();

        using var replica = await AcceptAsync();

        Assert.Equal("ok", (await RequestAsync(replica, "status", "shop"))[0]);
        Assert.DoesNotContain(_log.Lines, l => l.Contains("AppHost", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_listener_without_the_token_neither_learns_it_nor_can_send_commands()
    {
        await StartAsync();
        for (var attempt = 0; attempt < 2; attempt++)
        {
            using var replica = new MessageSocket(await _listener.AcceptSocketAsync(_timeout.Token));
            var greeting = await RequestAsync(replica, "a nonce");
            Assert.DoesNotContain(greeting, field => field.Contains(Token, StringComparison.Ordinal));
            // The replica's own signature is the best guess that such a listener has.
            await replica.SendAsync([greeting[2]], _timeout.Token);
            await Assert.ThrowsAnyAsync<IOException>(() => RequestAsync(replica, "status", "shop"));
        }

        Assert.EndsWith(
            "retrying: the AppHost has a different ELECTION_ADMIN_TOKEN",
            Assert.Single(_log.Lines, l => l.Contains("AppHost", StringComparison.Ordinal)),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("192.0.2.1:5000")]
    [InlineData("localhost:5000")]
    [InlineData("127.0.0.1")]
    public void An_endpoint_must_be_a_loopback_IP_address_with_a_port(string endpoint) => Assert.Equal(
        "ELECTION_APPHOST_ENDPOINT is not a loopback IP address with a port",
        new AppHostSettings(_ => endpoint).Problem);

    [Fact]
    public async Task A_short_token_logs_a_warning_and_does_not_affect_the_election()
    {
        await _test.LeadAsync(await StartAsync(token: "short"));

        Assert.Contains(
            "The Aspire dashboard cannot show the role of this replica: " +
            "ELECTION_ADMIN_TOKEN has 5 characters; allowed: at least 16",
            _log.Lines);
        Assert.False(_listener.Pending());
    }

    private async Task<Candidate> StartAsync(string token = Token, Action<ElectionBuilder>? add = null)
    {
        var environment = new Dictionary<string, string>
        {
            [AppHostProtocol.EndpointVariable] = $"{_listener.LocalEndpoint}",
            [AppHostProtocol.ReplicaVariable] = "worker-1",
            [AppHostProtocol.TokenVariable] = token,
        };
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(_log);
        AppHostClient.AddTo(builder.Services, "shop", environment.GetValueOrDefault);
        var election = builder.AddElection("shop", o => (o.LeaseDuration, o.WarmUp) = (TimeSpan.FromMinutes(1), false))
            .UseStore(_test);
        add?.Invoke(election);
        _host = builder.Build();
        await _host.StartAsync();
        return _host.GetElection("shop");
    }

    private async Task<MessageSocket> AcceptAsync()
    {
        var replica = new MessageSocket(await _listener.AcceptSocketAsync(_timeout.Token));
        Assert.Equal("worker-1", await AppHostProtocol.AuthenticateReplicaAsync(replica, Token, _timeout.Token));
        return replica;
    }

    private async Task<string[]> RequestAsync(MessageSocket replica, params string[] request)
    {
        await replica.SendAsync(request, _timeout.Token);
        return await replica.ReceiveAsync(_timeout.Token);
    }
}
