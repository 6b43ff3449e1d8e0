using System.Diagnostics.CodeAnalysis;
using System.Net;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Sends requests to the server and enforces a timeout on each. The client cannot be relied on for this: one version
/// has no timeout, and others send queued requests late.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore without a wait handle needs no disposal.")]
internal sealed class RedisCalls(IConnectionMultiplexer connection, TimeProvider clock)
{
    /// <summary>
    /// The concurrency limit for requests that are not urgent. Without it, thousands of elections that start together
    /// would make each other time out, and their retries would sustain the overload.
    /// </summary>
    private const int MostUnderWay = 256;

    private static readonly TimeSpan LongestQueued = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _room = new(MostUnderWay);
    private readonly ServerDiagnosis _diagnosis = ServerDiagnosis.Of(connection, clock);
    private readonly SentinelPrimary? _sentinel = SentinelPrimary.Of(connection, clock);

    /// <summary>The client adds this prefix to its subscriptions, but not to the channels in a script.</summary>
    private readonly string _clientChannelPrefix = (string?)connection.CopyOptions().ChannelPrefix ?? "";

    private bool? _isCluster;

    public TimeProvider Clock => clock;

    public ServerClock ServerClock { get; } = new(clock);

    public GarnetCheck Garnet { get; } = GarnetCheck.Of(connection, clock);

    public DeadConnectionTimeout? DeadConnectionTimeout { get; } = DeadConnectionTimeout.Of(connection);

    /// <summary>The prefix of all keys and channels.</summary>
    public string KeyPrefix { get; set; } = "";

    public string ChannelPrefix(string election) => RedisKeys.ChannelPrefix(KeyPrefix, election, connection.GetDatabase().Database);

    /// <summary>The full name of the channel that a leader subscribes to on its dedicated connection.</summary>
    public string LeaderChannel(Term term) =>
        _clientChannelPrefix + RedisKeys.Leads(ChannelPrefix(term.Election), term.Token);

    /// <summary>The server that holds an election's lease, and the client's options. Blocks on a request.</summary>
    public (EndPoint Server, ConfigurationOptions Settings) ServerOf(string election)
    {
        var key = RedisKeys.Seat(election)[0].Prepend(KeyPrefix);
        var server = _sentinel?.Last ?? connection.GetDatabase().IdentifyEndpoint(key) ?? throw new TimeoutException();
        return (server, connection.CopyOptions());
    }

    /// <summary>Runs a script that is built on <c>Lease.lua</c>.</summary>
    /// <param name="script">The script.</param>
    /// <param name="election">The name of the election.</param>
    /// <param name="me">The candidate that the script acts for, or an empty string.</param>
    /// <param name="values">The remaining arguments of the script.</param>
    /// <param name="bound">How long to wait for the response.</param>
    /// <param name="cancellationToken">Cancels the wait, not the request.</param>
    /// <param name="late">Receives a response that arrives after the wait has ended.</param>
    public ValueTask<RedisResult> SeatAsync(
        RedisScript script, string election, string me, RedisValue[] values, TimeSpan bound, CancellationToken cancellationToken, Action<RedisResult>? late = null) =>
        AskAsync(db => db.EvaluateAsync(script, RedisKeys.Seat(election), [Prefixes(election, db.Database), me, .. values]), bound, cancellationToken, script.CanWait, late);

    public ValueTask<T> AskAsync<T>(Func<RedisTarget, Task<T>> request, CancellationToken cancellationToken) =>
        AskAsync(request, RequestBound.Longest, cancellationToken);

    /// <summary>
    /// Subscribes to a channel. Completes when the subscription is active, or when the client has registered it for its
    /// next connection.
    /// </summary>
    public async ValueTask SubscribeAsync(
        RedisChannel channel, Action<RedisChannel, RedisValue> heard, TimeSpan bound, CancellationToken cancellationToken) =>
        await RunAsync(
            ConnectionType.Subscription,
            async () =>
            {
                await connection.GetSubscriber().SubscribeAsync(channel, heard);
                if (IsCluster)
                    await connection.GetSubscriber().SubscribeAsync(RedisKeys.Routed(KeyPrefix, channel), heard);
                return true;
            },
            bound,
            canWait: true,
            late: null,
            cancellationToken);

    /// <summary>Unsubscribes in the background.</summary>
    public void Unsubscribe(RedisChannel channel, Action<RedisChannel, RedisValue> heard)
    {
        _ = LateAsync(UnsubscribeAsync(), null);

        async Task<bool> UnsubscribeAsync()
        {
            await connection.GetSubscriber().UnsubscribeAsync(channel, heard);
            if (IsCluster)
                await connection.GetSubscriber().UnsubscribeAsync(RedisKeys.Routed(KeyPrefix, channel), heard);
            return true;
        }
    }

    public StoreUnavailableException Broken() => RedisErrors.Unavailable(connection, "closed the connection; retrying");

    public StoreUnavailableException Unconfirmed(string found, Exception? exception = null) =>
        RedisErrors.Unavailable(connection, found, exception);

    /// <summary>Explains why a leader has no dedicated connection.</summary>
    public string LeaderConnectionError(string found) => RedisErrors.OfLeaderConnection(connection, found);

    /// <summary>Whether the server is part of a cluster. The result is cached once a server has been reached.</summary>
    private bool IsCluster
    {
        get
        {
            if (_isCluster is { } known)
                return known;
            var reached = Array.Find(connection.GetServers(), s => s.IsConnected);
            if (reached is not null)
                _isCluster = reached.ServerType == ServerType.Cluster;
            return _isCluster == true;
        }
    }

    /// <summary>The channel prefixes in the format that <c>Lease.lua</c> parses.</summary>
    private string Prefixes(string election, int database)
    {
        var routed = IsCluster ? RedisKeys.RoutedPrefix(KeyPrefix, election, database) : "";
        return $"{RedisKeys.ChannelPrefix(KeyPrefix, election, database)}|{routed}|{_clientChannelPrefix}";
    }

    public ValueTask<T> AskAsync<T>(
        Func<RedisTarget, Task<T>> request,
        TimeSpan bound,
        CancellationToken cancellationToken,
        bool canWait = false,
        Action<T>? late = null) =>
        RunAsync(ConnectionType.Interactive, () => SendAsync(request), bound, canWait, late, cancellationToken);

    private Task<T> SendAsync<T>(Func<RedisTarget, Task<T>> request) =>
        _sentinel?.RunAsync(request, KeyPrefix) ?? request(new RedisTarget(connection.GetDatabase(), KeyPrefix));

    private async ValueTask<T> RunAsync<T>(
        ConnectionType type,
        Func<Task<T>> request,
        TimeSpan bound,
        bool canWait,
        Action<T>? late,
        CancellationToken cancellationToken)
    {
        if (canWait && !await _room.WaitAsync(LongestQueued, cancellationToken))
            throw RedisErrors.OfRequest(connection, _diagnosis, new TimeoutException(), LongestQueued);
        Task<T>? unanswered = null;
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            unanswered = request();
            // Yield even if the response has already arrived, because the calling thread may be dispatching the
            // client's messages.
            var answer = await unanswered.WaitAsync(bound, clock, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
            unanswered = null;
            DeadConnectionTimeout?.Restore(type);
            return answer;
        }
        catch (Exception exception) when (RedisErrors.IsClientError(exception))
        {
            if (exception is TimeoutException)
                DeadConnectionTimeout?.Lower(type);
            else
                DeadConnectionTimeout?.Restore(type);
            throw RedisErrors.OfRequest(connection, _diagnosis, exception, bound);
        }
        finally
        {
            if (canWait)
                _room.Release();
            if (unanswered is not null)
            {
                _ = LateAsync(unanswered, answer =>
                {
                    DeadConnectionTimeout?.Restore(type);
                    late?.Invoke(answer);
                });
                // The continuation must not run on the thread that canceled the wait, which may be dispatching the
                // client's messages.
                await Task.Yield();
            }
        }
    }

    private static async Task LateAsync<T>(Task<T> answer, Action<T>? late)
    {
        try
        {
            var result = await answer;
            late?.Invoke(result);
        }
        catch (Exception exception) when (RedisErrors.IsClientError(exception)
            || exception is OperationCanceledException or StoreUnavailableException)
        {
            // The caller has stopped waiting. Either the request was not applied, or its effect ends with its lease or
            // connection.
        }
    }
}
