using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>
/// Tests the errors for a Redis client that cannot be created, whether the library creates it from a connection string
/// or the application registers it.
/// </summary>
public sealed class ConnectErrorTests(RedisServer server) : RedisTests(server)
{
    private const string WrongPassword = "not-the-password";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_wrong_password_is_reported_without_the_password(bool named) => AssertErrorAsync(
        named, $"127.0.0.1:{Server.Port},password={WrongPassword}", "refused the password", named ? "WRONGPASS" : "");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_missing_password_is_reported_with_the_response_of_the_server(bool named) =>
        AssertErrorAsync(named, $"127.0.0.1:{Server.Port}", "password", "NOAUTH");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_untrusted_certificate_is_reported_with_the_reason(bool named)
    {
        using var certificate = LoopbackListener.Certificate();
        await using var secure = new LoopbackListener(certificate);
        await AssertErrorAsync(named, $"127.0.0.1:{secure.Port},ssl=true", "TLS handshake", "remote certificate");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_wrong_or_missing_Sentinel_service_name_is_reported(bool named)
    {
        await using var redis = new SentinelDeployment();
        await redis.StartAsync();
        var sentinel = redis.Sentinels[0].Address;
        await AssertErrorAsync(named, $"{sentinel},serviceName=wrong", "serviceName", named ? "No such master" : "");
        await AssertErrorAsync(named, $"{sentinel},abortConnect={named}", "is a Sentinel; add serviceName");
    }

    [Fact]
    public async Task An_unknown_error_is_quoted_without_the_arguments_of_the_command()
    {
        var calls = new RedisCalls(await ConnectAsync(), Clock);

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => calls.ExecuteAsync(target => target.ExecuteAsync("NONSENSE", "a-secret"), TestCancellation).AsTask());

        Assert.Contains("ERR unknown command", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("a-secret", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_connection_attempt_does_not_block_a_pool_thread()
    {
        bool? wasOnPool = null;
        await using var store = new LazyRedisStore(Connect, connection => new RedisStore(connection), 0);

        await Assert.ThrowsAsync<StoreUnavailableException>(() => store.ListAsync("shop", TestCancellation).AsTask());

        Assert.False(wasOnPool);

        IConnectionMultiplexer Connect()
        {
            wasOnPool = Thread.CurrentThread.IsThreadPoolThread;
            throw new StoreUnavailableException("The server is down.");
        }
    }

    private async Task AssertErrorAsync(bool named, string connectionString, params string[] expected)
    {
        connectionString += ",connectTimeout=1000,connectRetry=1";
        await using var client = new NamedClient(RedisStoreOptions.Read(connectionString));
        IConnectionMultiplexer Connect() =>
            named ? client.Connect() : DisposeAfterTest(ConnectionMultiplexer.Connect(connectionString));
        await using var store = new LazyRedisStore(Connect, connection => new RedisStore(connection), 0);
        var message = "";
        // On a busy machine the client can time out before it learns why the connection failed.
        await Wait.UntilAsync(
            async () =>
            {
                var error = await Assert.ThrowsAsync<StoreUnavailableException>(
                    () => Acquire(store, CreateCandidacy("node-1", TimeSpan.FromSeconds(3))));
                Assert.DoesNotContain(WrongPassword, error.ToString(), StringComparison.Ordinal);
                message = error.Message;
                return expected.All(text => message.Contains(text, StringComparison.Ordinal));
            },
            $"the error contains {string.Join(" and ", expected)}",
            () => message);
        TestContext.Current.TestOutputHelper?.WriteLine(message);
        Assert.DoesNotContain("is running", message, StringComparison.Ordinal);
    }
}
