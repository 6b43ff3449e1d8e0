using System.Net;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Sends requests to Redis and enforces a timeout on each. StackExchange.Redis cannot be relied on for this: one
/// version has no timeout, and others send queued requests late.
/// </summary>
internal sealed class RedisCalls(IConnectionMultiplexer connection, TimeProvider clock)
{
    /// <summary>
    /// The concurrency limit for requests that are not urgent. A campaign starts with such requests, so this also
    /// limits the work that a renewal can wait behind in the thread pool when thousands of elections start together.
    /// </summary>
    private const int MaxConcurrentRequests = 16;

    private static readonly TimeSpan MaxQueueTime = TimeSpan.FromSeconds(30);

    private readonly Turnstile _throttle = new(MaxConcurrentRequests);
    private readonly ServerDiagnosis _diagnosis = ServerDiagnosis.For(connection, clock);
    private readonly SentinelPrimary? _sentinel = SentinelPrimary.For(connection, clock);

    /// <summary>
    /// The Redis client adds its channel prefix to subscriptions, but not to the channels in a Lua script.
    /// </summary>
    private readonly string _clientChannelPrefix = (string?)connection.CopyOptions().ChannelPrefix ?? "";

    private bool? _isCluster;

    public bool UsesSentinel => _sentinel is not null;

    public bool HasFollowedPrimary => PrimaryReconnect.HasReconnected(connection);

    public TimeProvider Clock => clock;

    public ServerClock ServerClock { get; } = new(clock);

    public GarnetCheck Garnet { get; } = GarnetCheck.For(connection, clock);

    public ServerCheck Servers { get; set; } =
        ServerCheck.For(connection, connection.GetDatabase().Database, ServerRules.KeepsKeys, clock);

    public DeadConnectionTimeout? DeadConnectionTimeout { get; } = DeadConnectionTimeout.For(connection);

    /// <summary>The prefix of all keys and channels.</summary>
    public string KeyPrefix { get; set; } = "";

    public string ChannelPrefix(string election) =>
        RedisKeys.ChannelPrefix(KeyPrefix, election, connection.GetDatabase().Database);

    /// <summary>The full name of the channel that a leader subscribes to on its dedicated connection.</summary>
    public string LeaderChannel(Term term) =>
        _clientChannelPrefix + RedisKeys.LeaderChannel(ChannelPrefix(term.Election), term.Token);

    /// <summary>Opens a separate connection for a subscription on the server that holds an election's lease.</summary>
    public BlockingConnection OpenSubscriber(string election, TimeSpan timeout)
    {
        var key = RedisKeys.LeaseScriptKeys(election)[0].Prepend(KeyPrefix);
        var primaries = _sentinel?.Last is { } last ? [last] : KnownPrimaries.Find(connection, key);
        if (primaries is not [var server])
            throw new IOException($"The client knows {primaries.Length} primaries.");

        return BlockingConnection.Open(server, ClientSettings.Of(connection), database: 0, timeout);
    }

    /// <summary>Runs a request that bypasses the client. Its argument is null unless Sentinel names a server.</summary>
    public Task<T> RunOnSentinelPrimaryAsync<T>(Func<EndPoint?, Task<T>> request) =>
        _sentinel?.RunOnAddressAsync(request) ?? request(null);

    /// <summary>Runs a script that is built on <c>Lease.lua</c>.</summary>
    /// <param name="script">The Lua script to run.</param>
    /// <param name="election">The name of the election.</param>
    /// <param name="candidate">The candidate that the script acts for, or an empty string.</param>
    /// <param name="values">The remaining arguments of the script.</param>
    /// <param name="timeout">How long to wait for the response.</param>
    /// <param name="cancellationToken">Cancels the wait, not the request.</param>
    /// <param name="onLateResponse">Receives a response that arrives after the wait has ended.</param>
    public async ValueTask<RedisResult> RunLeaseScriptAsync(
        RedisScript script,
        string election,
        string candidate,
        RedisValue[] values,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        Action<RedisResult>? onLateResponse = null)
    {
        if (!script.SkipsServerCheck)
            await VerifyServersAsync(timeout, cancellationToken);

        return await ExecuteAsync(
            db =>
                db.EvaluateAsync(
                    script,
                    RedisKeys.LeaseScriptKeys(election),
                    [Prefixes(election, db.Database), candidate, .. values]),
            timeout,
            cancellationToken,
            script.IsThrottled,
            onLateResponse);
    }

    public async ValueTask<T> ExecuteAsync<T>(Func<RedisTarget, Task<T>> request, CancellationToken cancellationToken)
    {
        await VerifyServersAsync(RequestTimeout.Max, cancellationToken);
        return await ExecuteAsync(request, RequestTimeout.Max, cancellationToken);
    }

    /// <summary>
    /// Subscribes to a channel. Completes when the subscription is active, or when the client has registered it for its
    /// next connection.
    /// </summary>
    public async ValueTask SubscribeAsync(
        RedisChannel channel,
        Action<RedisChannel, RedisValue> handler,
        TimeSpan timeout,
        CancellationToken cancellationToken) =>
        await RunAsync(
            ConnectionType.Subscription,
            async () =>
            {
                await connection.GetSubscriber().SubscribeAsync(channel, handler);
                if (IsCluster)
                    await connection.GetSubscriber()
                        .SubscribeAsync(RedisKeys.RoutedChannel(KeyPrefix, channel), handler);
                return true;
            },
            timeout,
            isThrottled: true,
            onLateResponse: null,
            cancellationToken);

    /// <summary>Unsubscribes in the background.</summary>
    public void Unsubscribe(RedisChannel channel, Action<RedisChannel, RedisValue> handler)
    {
        _ = ObserveLateResponseAsync(UnsubscribeAsync(), null);

        async Task<bool> UnsubscribeAsync()
        {
            using var untraced = Untraced.StartRequest();
            await connection.GetSubscriber().UnsubscribeAsync(channel, handler);
            if (IsCluster)
                await connection.GetSubscriber().UnsubscribeAsync(RedisKeys.RoutedChannel(KeyPrefix, channel), handler);
            return true;
        }
    }

    public StoreUnavailableException ConnectionLostError() =>
        RedisErrors.Unavailable(connection, "closed the connection; retrying");

    public StoreUnavailableException UnconfirmedError(string problem, Exception? exception = null) =>
        RedisErrors.Unavailable(connection, problem, exception);

    /// <summary>Explains why a leader has no dedicated connection.</summary>
    public string LeaderConnectionError(Exception error) =>
        RedisErrors.DescribeLeaderConnectionError(connection, error);

    /// <summary>Whether the server is part of a cluster. The result is cached once a server has been reached.</summary>
    private bool IsCluster
    {
        get
        {
            if (_isCluster is { } known)
                return known;
            var connected = Array.Find(connection.GetServers(), s => s.IsConnected);
            if (connected is not null)
                _isCluster = connected.ServerType == ServerType.Cluster;
            return _isCluster == true;
        }
    }

    /// <summary>The channel prefixes in the format that <c>Lease.lua</c> parses.</summary>
    public string Prefixes(string election, int database)
    {
        var routed = IsCluster ? RedisKeys.RoutedPrefix(KeyPrefix, election, database) : "";
        return $"{RedisKeys.ChannelPrefix(KeyPrefix, election, database)}|{routed}|{_clientChannelPrefix}";
    }

    public ValueTask<T> ExecuteAsync<T>(
        Func<RedisTarget, Task<T>> request,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        bool isThrottled = false,
        Action<T>? onLateResponse = null) =>
        RunAsync(
            ConnectionType.Interactive,
            () => SendAsync(request),
            timeout,
            isThrottled,
            onLateResponse,
            cancellationToken);

    /// <summary>A check that has to query the servers fails like any other request.</summary>
    private async ValueTask VerifyServersAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var verification = Servers.VerifyAsync();
        if (verification.IsCompletedSuccessfully)
            return;

        await RunAsync(
            ConnectionType.Interactive,
            async () =>
            {
                await verification;
                return true;
            },
            timeout,
            isThrottled: false,
            onLateResponse: null,
            cancellationToken);
    }

    private Task<T> SendAsync<T>(Func<RedisTarget, Task<T>> request) =>
        _sentinel?.RunAsync(request, KeyPrefix) ?? request(new RedisTarget(connection.GetDatabase(), KeyPrefix));

    private async ValueTask<T> RunAsync<T>(
        ConnectionType type,
        Func<Task<T>> request,
        TimeSpan timeout,
        bool isThrottled,
        Action<T>? onLateResponse,
        CancellationToken cancellationToken)
    {
        var turn = isThrottled ? await WaitForTurnAsync(cancellationToken) : null;
        Task<T>? pending = null;
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            // Ending the scope calls trace listeners, so it must not follow a response that ends a term.
            using (Untraced.StartRequest())
                pending = request();

            // Yield even if the response has already arrived, because the calling thread may be dispatching the
            // client's messages.
            var response = await pending.WaitAsync(timeout, clock, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
            pending = null;
            DeadConnectionTimeout?.Restore(type);
            return response;
        }
        catch (Exception exception) when (RedisErrors.IsClientError(exception))
        {
            if (exception is TimeoutException)
                DeadConnectionTimeout?.Lower(type);
            else
                DeadConnectionTimeout?.Restore(type);
            PrimaryReconnect.OnRequestFailed(connection, clock, exception);
            throw RedisErrors.ForRequest(connection, _diagnosis, exception, timeout);
        }
        finally
        {
            turn?.Dispose();
            if (pending is not null)
            {
                _ = ObserveLateResponseAsync(pending, response =>
                {
                    DeadConnectionTimeout?.Restore(type);
                    onLateResponse?.Invoke(response);
                });
                // The continuation must not run on the thread that canceled the wait, which may be dispatching the
                // client's messages.
                await Task.Yield();
            }
        }
    }

    private async ValueTask<IDisposable> WaitForTurnAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        // With a canceled token, the turnstile admits only a caller that need not wait, which then needs no timer.
        if (await _throttle.TryEnterAsync(new CancellationToken(canceled: true)) is { } free)
            return free;
        using var timeout = new CancellationTokenSource(MaxQueueTime, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        if (await _throttle.TryEnterAsync(either.Token) is { } turn)
            return turn;
        cancellationToken.ThrowIfCancellationRequested();
        throw RedisErrors.ForRequest(connection, _diagnosis, new TimeoutException(), MaxQueueTime);
    }

    private static async Task ObserveLateResponseAsync<T>(Task<T> response, Action<T>? onLateResponse)
    {
        try
        {
            var result = await response;
            onLateResponse?.Invoke(result);
        }
        catch (Exception exception)
            when (RedisErrors.IsClientError(exception) || exception is StoreUnavailableException)
        {
            // The caller has stopped waiting. Either the request was not applied, or its effect ends with its lease or
            // connection.
        }
    }
}
