using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Observes one election: reads the lease once and then follows the published changes.</summary>
/// <remarks>
/// The watch reads the lease again only if no message arrives before the last known expiry, for example when the leader
/// died without a successor. It keeps running while this process leads: if the server loses its data and grants another
/// term, the watch sees that long before the next renewal is rejected.
/// </remarks>
internal sealed class RedisLeaseWatch(RedisCalls calls, ObservedLease observed)
    : LeaseWatch(observed, calls.Clock), IConnectionListener
{
    private static readonly TimeSpan IdlePollInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Waiting candidates try to acquire a lease right after it expires and publish their success, so the watch waits
    /// this long before it polls.
    /// </summary>
    private static readonly TimeSpan FailoverGrace = TimeSpan.FromMilliseconds(50);

    private readonly LeaseStateCache _cache = new(calls.Clock);
    private bool _isSubscribed;
    private volatile bool _hasUpdate;
    private volatile bool _mustRead;
    private volatile bool _isDisconnected;

    public override Sighting? Newest =>
        _cache.Latest is { State: { } state, EndsAt: var endsAt } ? state.ToSighting(endsAt) : null;

    private RedisChannel StateChannel => RedisKeys.StateChannel(calls.ChannelPrefix(Observed.Election));

    /// <summary>Fails the watch, because messages that are published while the connection is down are lost.</summary>
    public void OnConnectionLost()
    {
        _isDisconnected = true;
        Signal.Set();
    }

    public void OnConnectionRestored()
    {
        // The preceding disconnect has already ended this watch.
    }

    protected override async ValueTask<long> RefreshAsync(bool woken)
    {
        if (!_isSubscribed)
            await RunInterruptibleAsync(interruption =>
                calls.SubscribeAsync(StateChannel, OnStateMessage, RequestTimeout.Max, interruption));
        _isSubscribed = true;
        if (Interlocked.Exchange(ref _mustRead, false) || !woken)
            await RunInterruptibleAsync(ReadStateAsync);
        if (Interlocked.Exchange(ref _hasUpdate, false))
            Observed.Publish();
        return _isDisconnected ? throw calls.ConnectionLostError() : NextPollAt();
    }

    protected override void StopListening() => calls.Unsubscribe(StateChannel, OnStateMessage);

    private long NextPollAt() => _cache.Latest switch
    {
        { State: { Status: not LeaseStatus.Free }, EndsAt: var endsAt } =>
            endsAt + FailoverGrace.ToTicksOf(calls.Clock),
        { State: { LeaseDuration.Ticks: > 0 and var leaseTicks } } => calls.Clock.After(TimeSpan.FromTicks(leaseTicks)),
        _ => calls.Clock.After(IdlePollInterval),
    };

    /// <summary>
    /// Runs a request that a pub/sub message can interrupt, so that a lease update does not wait for a lost response to
    /// time out.
    /// </summary>
    private async ValueTask RunInterruptibleAsync(Func<CancellationToken, ValueTask> request)
    {
        var interruption = StartRequest();
        try
        {
            if (!_hasUpdate)
                await request(interruption);
        }
        catch (OperationCanceledException) when (_hasUpdate)
        {
            // A pub/sub message delivered the lease state, so the request is no longer needed.
        }
    }

    private async ValueTask ReadStateAsync(CancellationToken cancellationToken)
    {
        var requestedAt = calls.Clock.GetTimestamp();
        var before = _cache.Latest.State;
        var response = await calls.RunLeaseScriptAsync(
            RedisScript.ReadState, Observed.Election, string.Empty, [], RequestTimeout.Max, cancellationToken);
        var state = LeaseState.Parse((string[])response!, before);
        // A process that only observes learns the lease duration from the store.
        if (state.LeaseDuration > TimeSpan.Zero)
            calls.DeadConnectionTimeout?.Register(state.LeaseDuration);
        var unchanged =
            state.Status == LeaseStatus.Free && before?.Status == LeaseStatus.Free && state.Token == before.Token;
        if (_cache.TryUpdate(state, requestedAt) && !unchanged)
            _hasUpdate = true;
    }

    private void OnStateMessage(RedisChannel channel, RedisValue message)
    {
        var last = _cache.Latest.State;
        if (LeaseState.FromMessage(message, last) is not { } state)
            return;
        // After a Sentinel failover, messages still come from the old primary, which may grant a term in which no node
        // leads. Only responses are checked against the Sentinels.
        if (calls.UsesSentinel && state.Token != last?.Token)
        {
            _mustRead = true;
            Signal.Set();
        }
        else if (_cache.TryUpdate(state, long.MinValue))
        {
            _hasUpdate = true;
            Interrupt();
        }
    }
}
