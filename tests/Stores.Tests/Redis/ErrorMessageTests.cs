using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>
/// Errors for a server that is unavailable, unsuitable or rejects the client. They never contain the password.
/// </summary>
public sealed class ErrorMessageTests(RedisServer server) : RedisTests(server)
{
    private const string WrongPassword = "not-the-password";
    private const string RetryingOptions = ",abortConnect=false,connectTimeout=500";

    [Fact]
    public async Task A_wrong_password_is_reported()
    {
        await AssertErrorAsync(
            $"127.0.0.1:{Server.Port},password={WrongPassword}{RetryingOptions}", "refused the password (WRONGPASS");
    }

    [Fact]
    public async Task A_missing_password_is_reported()
    {
        await AssertErrorAsync($"127.0.0.1:{Server.Port}{RetryingOptions}", "requires a password (NOAUTH");
    }

    [Fact]
    public async Task An_unreachable_server_is_reported()
    {
        using var closedPort = new RefusingPort();
        await AssertErrorAsync($"127.0.0.1:{closedPort.Port}{RetryingOptions}", "not reachable", closedPort.Port);
    }

    /// <summary>
    /// Newer StackExchange.Redis versions queue requests until they reconnect, so requests time out instead of failing.
    /// </summary>
    [Fact]
    public async Task A_request_that_times_out_without_a_connection_reports_why_the_client_cannot_connect()
    {
        using var closedPort = new RefusingPort();
        using var unreachable =
            await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{closedPort.Port}{RetryingOptions}");
        await Wait.UntilAsync(
            () => TimeoutMessage(unreachable).Contains("is not reachable", StringComparison.Ordinal),
            "the refusal is reported",
            () => TimeoutMessage(unreachable));

        using var unauthenticated = await ConnectionMultiplexer
            .ConnectAsync($"127.0.0.1:{Server.Port},password={WrongPassword}{RetryingOptions}");
        await Wait.UntilAsync(
            () => TimeoutMessage(unauthenticated).Contains("refused the password", StringComparison.Ordinal),
            "the wrong password is reported",
            () => TimeoutMessage(unauthenticated));

        using var connected = await ConnectionMultiplexer.ConnectAsync(Server.ConnectionString);
        Assert.Contains("did not respond within 300 ms", TimeoutMessage(connected), StringComparison.Ordinal);

        static string TimeoutMessage(ConnectionMultiplexer connection) => RedisErrors.ForRequest(
            connection, ServerDiagnosis.For(connection, TimeProvider.System), new TimeoutException(),
            TimeSpan.FromMilliseconds(300)).Message;
    }

    [Fact]
    public async Task A_server_at_its_connection_limit_is_reported()
    {
        var (full, admin) = await StartDedicatedServerAsync();
        await admin.ExecuteAsync("CONFIG", "SET", "maxclients", 1);
        await AssertErrorAsync(full.ConnectionString + RetryingOptions, "maxclients", full.Port);
    }

    [Fact]
    public async Task A_web_server_at_the_address_is_reported()
    {
        await using var web = new LoopbackListener(async stream =>
        {
            await stream.WriteAsync("HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n"u8.ToArray());
        });
        await AssertErrorAsync($"127.0.0.1:{web.Port}{RetryingOptions}", "is a web server", web.Port);
    }

    [Fact]
    public async Task A_server_that_accepts_connections_but_never_responds_is_reported()
    {
        await using var unresponsive = new LoopbackListener(_ => Task.Delay(Timeout.Infinite));
        await AssertErrorAsync(
            $"127.0.0.1:{unresponsive.Port}{RetryingOptions}", "does not respond", unresponsive.Port);
    }

    [Fact]
    public async Task A_server_that_resets_connections_is_reported()
    {
        await using var resetting = new LoopbackListener(stream =>
        {
            stream.Socket.Close(0);
            return Task.CompletedTask;
        });
        await AssertErrorAsync(
            $"127.0.0.1:{resetting.Port}{RetryingOptions}", "closes connections without a response", resetting.Port);
    }

    [Fact]
    public async Task A_server_that_requires_TLS_is_reported_and_so_is_its_untrusted_certificate()
    {
        using var certificate = LoopbackListener.Certificate();
        await using var secure = new LoopbackListener(certificate);
        await AssertErrorAsync($"127.0.0.1:{secure.Port}{RetryingOptions}", "add ssl=true", secure.Port);
        await AssertErrorAsync($"127.0.0.1:{secure.Port},ssl=true{RetryingOptions}", "remote certificate", secure.Port);
    }

    [Fact]
    public async Task A_server_without_TLS_is_reported_if_the_client_uses_TLS()
    {
        await AssertErrorAsync($"{Server.ConnectionString},ssl=true{RetryingOptions}", "does not use TLS");
    }

    [Fact]
    public async Task A_read_only_replica_is_reported_without_its_password()
    {
        var (replica, admin) = await StartDedicatedServerAsync();
        await admin.ExecuteAsync("CONFIG", "SET", "masterauth", Server.Password);
        await admin.ExecuteAsync("REPLICAOF", "127.0.0.1", Server.Port);
        var error = await AcquireErrorAsync(await StoreAsync(replica.ConnectionString), replica.Port, LongLease);
        Assert.Contains("READONLY", error, StringComparison.Ordinal);
        Assert.DoesNotContain(replica.Password, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_to_a_frozen_server_times_out_after_a_third_of_the_lease_duration()
    {
        var (frozen, _) = await StartDedicatedServerAsync();
        var store = await WarmStoreAsync(frozen.ConnectionString);
        var leaseDuration = TimeSpan.FromMilliseconds(900);
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        frozen.Freeze();
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => store.RenewAsync(grant.Term, leaseDuration, TestCancellation).AsTask().WaitAsync(WaitTimeout));
        var expected = $"127.0.0.1:{frozen.Port} did not respond within 300 ms";
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        frozen.Continue();
    }

    /// <summary>
    /// Retries an acquisition until its error message contains the expected reason. The Redis client reports a rejected
    /// connection before it knows why, so an earlier error can only describe the server as unreachable.
    /// </summary>
    private async Task AssertErrorAsync(string connectionString, string reason, int? port = null)
    {
        var store = await StoreAsync(connectionString);
        var message = string.Empty;
        await Wait.UntilAsync(
            async () =>
                (message = await AcquireErrorAsync(store, port, TimeSpan.FromSeconds(3)))
                    .Contains(reason, StringComparison.Ordinal),
            $"the error contains: {reason}", () => message, within: WaitTimeout * 2);
    }

    private async Task<string> AcquireErrorAsync(RedisStore store, int? port, TimeSpan leaseDuration)
    {
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            Acquire(store, CreateCandidacy("node-1", leaseDuration)));
        Assert.StartsWith($"redis 127.0.0.1:{port ?? Server.Port} ", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
        foreach (var secret in (string[])[WrongPassword, Server.Password])
            Assert.DoesNotContain(secret, error.ToString(), StringComparison.Ordinal);
        return error.Message;
    }
}
