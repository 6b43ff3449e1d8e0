using AspireElection.Stores.Etcd;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Tests.Etcd;

/// <summary>
/// Tests the errors for a server that is unavailable, unsuitable or rejects requests. They never contain the password.
/// </summary>
public sealed class ErrorTests(EtcdServer server) : EtcdTests(server)
{
    private const string Secret = "s3cret-of-root";
    private const string WrongPassword = "not-the-password";

    [Fact]
    public async Task Probing_a_slow_server_does_not_abort_other_requests()
    {
        await using var proxy = new TcpProxy(Server.Port);
        using var client = new EtcdClient(EtcdOptions.Parse($"http://127.0.0.1:{proxy.Port}"), BootClock.Instance);
        var read = Txn.Of(Txn.Get(EtcdKeys.Terms));
        var before = await client.ExecuteAsync(read, TestCancellation);
        proxy.ToNode.Delay = TimeSpan.FromSeconds(1.3);
        var pause = client.PauseAsync(WaitTimeout);
        Assert.Same(
            before.Connection, (await client.ExecuteAsync(read, TestCancellation, isIdempotent: false)).Connection);
        await pause;
    }

    [Fact]
    public async Task An_unreachable_server_is_reported_with_advice()
    {
        using var absent = new RefusingPort();
        await AssertFailsAsync(
            $"http://127.0.0.1:{absent.Port}",
            "is not reachable (ConnectionRefused); start it, or correct its address");
    }

    [Fact]
    public async Task A_server_without_the_grpc_gateway_is_supported()
    {
        await using var withoutGateway = EtcdServer.With("--enable-grpc-gateway=false");
        await withoutGateway.StartAsync();
        await AcquireAndReleaseAsync(withoutGateway.ConnectionString);
    }

    [Fact]
    public async Task An_unresponsive_server_is_reported_as_a_timeout()
    {
        await using var unresponsive = new LoopbackListener(_ => Task.Delay(Timeout.Infinite));
        await AssertFailsAsync(
            $"http://127.0.0.1:{unresponsive.Port}",
            "did not respond within 5000 ms; check whether it is overloaded, stopped or unreachable");
    }

    [Fact]
    public async Task A_web_server_is_reported_as_not_being_etcd()
    {
        await using var web = new LoopbackListener(async stream =>
            await stream.WriteAsync(
                "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray()));
        await AssertFailsAsync($"http://127.0.0.1:{web.Port}", "is not an etcd server");
    }

    [Fact]
    public async Task Https_to_a_server_without_tls_is_reported_with_advice() =>
        await AssertFailsAsync($"https://127.0.0.1:{Server.Port}", "use http:// if it does not use TLS");

    [Fact]
    public async Task A_connection_that_breaks_during_a_write_to_a_gRPC_stream_is_reported_and_replaced()
    {
        var read = Txn.Of(Txn.Get(EtcdKeys.Terms));
        var before = await Admin.ExecuteAsync(read, TestCancellation);
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            async () =>
                await Admin.SendAsync<bool>(
                    (_, _) => throw new IOException("Connection reset"), WaitTimeout, TestCancellation));
        Assert.Contains("(Connection reset)", error.Message);
        Assert.NotSame(before.Connection, (await Admin.ExecuteAsync(read, TestCancellation)).Connection);
    }

    [Fact]
    public async Task A_connection_error_names_the_cause_of_failure_for_each_etcd_endpoint()
    {
        using var absent = new RefusingPort();
        var endpoints = $"https://127.0.0.1:{Server.Port},https://127.0.0.1:{absent.Port}";
        await AssertFailsAsync(endpoints, "use http:// if it does not use TLS");
        await AssertFailsAsync(endpoints, $"127.0.0.1:{absent.Port} is not reachable");
    }

    [Fact]
    public async Task An_error_message_quotes_the_proxy_response_but_redacts_the_password_that_it_echoes()
    {
        await using var proxy = await GrpcProxy.StartAsync(
            Server.ConnectionString, (_, _) => throw new RpcException(new(StatusCode.Internal, $"bad login {Secret}")));
        await AssertFailsAsync($"{proxy.Address};Username=root;Password={Secret}", "(Internal: bad login ***)");
    }

    [Fact]
    public async Task Authentication_errors_are_reported_and_valid_credentials_survive_a_restart()
    {
        await using var dedicated = new EtcdServer();
        await dedicated.StartAsync();
        using var admin = CreateClient(dedicated.ConnectionString);
        await EtcdHelpers.SendAsync(admin, (connection, callOptions) =>
            connection.Users.UserAddAsync(new AuthUserAddRequest { Name = "root", Password = Secret }, callOptions));
        await EtcdHelpers.SendAsync(
            admin,
            (connection, callOptions) =>
                connection.Users.UserGrantRoleAsync(
                    new AuthUserGrantRoleRequest { User = "root", Role = "root" }, callOptions));
        await EtcdHelpers.SendAsync(admin, (connection, callOptions) =>
            connection.Users.UserAddAsync(new AuthUserAddRequest { Name = "limited", Password = Secret }, callOptions));
        await EtcdHelpers.SendAsync(admin, (connection, callOptions) =>
            connection.Users.AuthEnableAsync(new AuthEnableRequest(), callOptions));

        await AssertFailsAsync(
            dedicated.ConnectionString, "user name is empty); authentication is enabled, so set Username");
        await AssertFailsAsync(
            $"{dedicated.ConnectionString};Username=root;Password={WrongPassword}",
            "invalid user ID or password); correct Username and Password");
        await AssertFailsAsync(
            $"{dedicated.ConnectionString};Username=limited;Password={Secret}",
            "permission denied); grant the user's role readwrite on the prefixes 'election:' and '<election name>/'");

        var store = Store($"http://root:{Secret}@127.0.0.1:{dedicated.Port}");
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        Assert.Equal("node-1", (await ObserveUntilAsync(store, s => s.Leader is not null)).Leader?.NodeId);
        // A restarted etcd server rejects all earlier authentication tokens, as if they had expired.
        await dedicated.RestartAsync(keepData: true);
        Assert.Equal(
            RenewAnswer.Renewed, await store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), TestCancellation));
        await store.ReleaseAsync(grant.Term, TestCancellation);
    }

    [Fact]
    public void A_missing_ca_file_is_reported_when_the_store_is_created()
    {
        var error = Assert.Throws<ArgumentException>(() => Store("https://127.0.0.1:1;CaFile=/nowhere/ca.pem"));
        Assert.StartsWith("etcd 127.0.0.1:1: CaFile cannot be loaded: ", error.Message, StringComparison.Ordinal);
        Assert.Contains("/nowhere/ca.pem", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://a:1,http://b", "a:1, b:2379", null, null)]
    [InlineData("https://u:p%40x@a:1,https://b:2", "a:1, b:2", "u", "p@x")]
    [InlineData("http://a:1;username=u;PASSWORD=p=q", "a:1", "u", "p=q")]
    public void A_valid_connection_string_is_parsed(
        string text, string expectedEndpoints, string? user, string? password)
    {
        var options = EtcdOptions.Parse(text);
        Assert.Equal((expectedEndpoints, user, password), (options.ToString(), options.Username, options.Password));
    }

    [Theory]
    [InlineData("")]
    [InlineData("a:1")]
    [InlineData("ftp://a:1")]
    [InlineData("http://a:1/path")]
    [InlineData("http://a:1;Nothing=1")]
    [InlineData("http://a:1;Password")]
    [InlineData("http://a:1;Password=hidden;Password=hidden")]
    public void An_invalid_connection_string_is_rejected_without_echoing_it(string text)
    {
        var error = Assert.Throws<FormatException>(() => EtcdOptions.Parse(text));
        Assert.DoesNotContain("hidden", error.ToString(), StringComparison.Ordinal);
    }

    private async Task AcquireAndReleaseAsync(string connectionString)
    {
        var store = Store(connectionString);
        await store.ReleaseAsync((await Acquire(store, CreateCandidacy("node-1"))).Term, TestCancellation);
    }

    private async Task AssertFailsAsync(string connectionString, string expected)
    {
        var options = EtcdOptions.Parse(connectionString);
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            Acquire(Store(connectionString), CreateCandidacy("node-1")));
        Assert.StartsWith($"etcd {options} ", error.Message, StringComparison.Ordinal);
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
        foreach (var secret in (string[])[WrongPassword, Secret])
            Assert.DoesNotContain(secret, error.ToString(), StringComparison.Ordinal);
    }
}
