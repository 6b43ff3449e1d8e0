using AspireElection.Stores.Redis;
using AspireElection.Stores.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Stores.Tests.Redis;

/// <summary>
/// Errors for a server that is unavailable, unsuitable or rejects the client. They never contain the password.
/// </summary>
public sealed class TroubleTests(RedisServer server) : RedisTests(server)
{
    private const string Wrong = "not-the-password";
    private const string Patient = ",abortConnect=false,connectTimeout=500";

    [Fact]
    public async Task A_wrong_password_is_reported()
    {
        await IsToldAsync($"127.0.0.1:{Server.Port},password={Wrong}{Patient}", "refused the password (WRONGPASS");
    }

    [Fact]
    public async Task A_missing_password_is_reported()
    {
        await IsToldAsync($"127.0.0.1:{Server.Port}{Patient}", "requires a password (NOAUTH");
    }

    [Fact]
    public async Task An_unreachable_server_is_reported()
    {
        using var away = new RefusingPort();
        await IsToldAsync($"127.0.0.1:{away.Port}{Patient}", "not reachable", away.Port);
    }

    /// <summary>Newer clients queue requests until they reconnect, so requests time out instead of failing.</summary>
    [Fact]
    public async Task A_request_that_times_out_without_a_connection_reports_why_the_client_cannot_connect()
    {
        using var away = new RefusingPort();
        using var nowhere = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{away.Port}{Patient}");
        await Wait.UntilAsync(() => Late(nowhere).Contains("is not reachable", StringComparison.Ordinal), "the refusal is reported", () => Late(nowhere));

        using var stranger = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{Server.Port},password={Wrong}{Patient}");
        await Wait.UntilAsync(() => Late(stranger).Contains("refused the password", StringComparison.Ordinal), "the wrong password is reported", () => Late(stranger));

        using var connected = await ConnectionMultiplexer.ConnectAsync(Server.ConnectionString);
        Assert.Contains("did not respond within 300 ms", Late(connected), StringComparison.Ordinal);

        static string Late(ConnectionMultiplexer connection) => RedisErrors.OfRequest(
            connection, ServerDiagnosis.Of(connection, TimeProvider.System), new TimeoutException(),
            TimeSpan.FromMilliseconds(300)).Message;
    }

    [Fact]
    public async Task A_server_at_its_connection_limit_is_reported()
    {
        var (full, admin) = await AnotherServerAsync();
        await admin.ExecuteAsync("CONFIG", "SET", "maxclients", 1);
        await IsToldAsync(full.ConnectionString + Patient, "maxclients", full.Port);
    }

    [Fact]
    public async Task A_web_server_at_the_address_is_reported()
    {
        await using var web = new LoopbackListener(async stream =>
        {
            await stream.WriteAsync("HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n"u8.ToArray());
        });
        await IsToldAsync($"127.0.0.1:{web.Port}{Patient}", "is a web server", web.Port);
    }

    [Fact]
    public async Task A_server_that_accepts_connections_but_never_responds_is_reported()
    {
        await using var mute = new LoopbackListener(_ => Task.Delay(Timeout.Infinite));
        await IsToldAsync($"127.0.0.1:{mute.Port}{Patient}", "does not respond", mute.Port);
    }

    [Fact]
    public async Task A_server_that_resets_connections_is_reported()
    {
        await using var rude = new LoopbackListener(stream =>
        {
            stream.Socket.Close(0);
            return Task.CompletedTask;
        });
        await IsToldAsync($"127.0.0.1:{rude.Port}{Patient}", "closes connections without a response", rude.Port);
    }

    [Fact]
    public async Task A_server_that_requires_TLS_is_reported_and_so_is_its_untrusted_certificate()
    {
        using var certificate = LoopbackListener.Certificate();
        await using var secure = new LoopbackListener(certificate);
        await IsToldAsync($"127.0.0.1:{secure.Port}{Patient}", "add ssl=true", secure.Port);
        await IsToldAsync($"127.0.0.1:{secure.Port},ssl=true{Patient}", "remote certificate", secure.Port);
    }

    [Fact]
    public async Task A_server_without_TLS_is_reported_if_the_client_uses_TLS()
    {
        await IsToldAsync($"{Server.ConnectionString},ssl=true{Patient}", "does not use TLS");
    }

    [Fact]
    public async Task A_read_only_replica_is_reported_without_its_password()
    {
        var (replica, admin) = await AnotherServerAsync();
        await admin.ExecuteAsync("CONFIG", "SET", "masterauth", Server.Password);
        await admin.ExecuteAsync("REPLICAOF", "127.0.0.1", Server.Port);
        var trouble = await TroubleOf(await StoreAsync(replica.ConnectionString), replica.Port, LongLease);
        Assert.Contains("READONLY", trouble, StringComparison.Ordinal);
        Assert.DoesNotContain(replica.Password, trouble, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_to_a_frozen_server_times_out_after_a_third_of_the_lease_duration()
    {
        var (frozen, _) = await AnotherServerAsync();
        var store = await TaughtStoreAsync(frozen.ConnectionString);
        var lease = TimeSpan.FromMilliseconds(900);
        var grant = await Acquire(store, Stand("node-1"));
        frozen.Freeze();
        var trouble = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => store.RenewAsync(grant.Term, lease, Ending).AsTask().WaitAsync(Bound));
        var expected = $"127.0.0.1:{frozen.Port} did not respond within 300 ms";
        Assert.Contains(expected, trouble.Message, StringComparison.Ordinal);
        frozen.Continue();
    }

    /// <summary>
    /// Retries until the error contains the reason. The client reports a rejected connection before its reason, so an
    /// error in between can only describe the server as unreachable.
    /// </summary>
    private async Task IsToldAsync(string connectionString, string reason, int? port = null)
    {
        var store = await StoreAsync(connectionString);
        var told = string.Empty;
        await Wait.UntilAsync(
            async () => (told = await TroubleOf(store, port, TimeSpan.FromSeconds(3))).Contains(reason, StringComparison.Ordinal),
            $"the error contains: {reason}", () => told, within: Bound * 2);
    }

    private async Task<string> TroubleOf(RedisStore store, int? port, TimeSpan lease)
    {
        var trouble = await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, Stand("node-1", lease)));
        Assert.StartsWith($"redis 127.0.0.1:{port ?? Server.Port} ", trouble.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', trouble.Message);
        foreach (var secret in (string[])[Wrong, Server.Password])
            Assert.DoesNotContain(secret, trouble.ToString(), StringComparison.Ordinal);
        return trouble.Message;
    }
}
