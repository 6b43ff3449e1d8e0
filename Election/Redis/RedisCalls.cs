using System.Diagnostics.CodeAnalysis;
using System.Net;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Requests to the server, each bounded in time here: one version of the client has no bound of its own, others send
/// what they had queued up late.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore without a wait handle holds nothing.")]
internal sealed class RedisCalls(IConnectionMultiplexer connection, TimeProvider clock)
{
    /// <summary>
    /// Of requests that can wait. Thousands of elections that begin together would else make each other late, and their repeats would keep it so.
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

    /// <summary>Before the names of all keys and channels.</summary>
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

    /// <summary>Runs a script of <c>Seat.lua</c>.</summary>
    /// <param name="script">Which one.</param>
    /// <param name="election">On which election.</param>
    /// <param name="me">On whose behalf; empty when on nobody's.</param>
    /// <param name="values">Its further arguments.</param>
    /// <param name="bound">How long to wait for the answer.</param>
    /// <param name="cancellationToken">Ends the wait, not the request.</param>
    /// <param name="late">Is given an answer that arrives after the wait ended.</param>
    public ValueTask<RedisResult> SeatAsync(
        RedisScript script, string election, string me, RedisValue[] values, TimeSpan bound, CancellationToken cancellationToken, Action<RedisResult>? late = null) =>
        AskAsync(db => db.EvaluateAsync(script, RedisKeys.Seat(election), [Prefixes(election, db.Database), me, .. values]), bound, cancellationToken, script.CanWait, late);

    public ValueTask<T> AskAsync<T>(Func<RedisTarget, Task<T>> request, CancellationToken cancellationToken) =>
        AskAsync(request, RequestBound.Longest, cancellationToken);

    /// <summary>Subscribes; returns when messages are being heard, or when the client will see to it on its next connection.</summary>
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

    /// <summary>Unsubscribes, some time: nobody waits for it.</summary>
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

    /// <summary>Known once a server was reached; it stays what it is.</summary>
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

    /// <summary>The channel prefixes in the format that <c>Seat.lua</c> parses.</summary>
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
            // Even an answer that is there already: who asked may be handing out the client's messages.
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
                // Who has cancelled the wait, as one who hands out the client's messages, must not run what follows.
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
            // Nobody waits for it any more: it was not applied, or its effect ends with its lease or its connection.
        }
    }
}
