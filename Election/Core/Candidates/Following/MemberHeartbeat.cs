using AspireElection.Timing;

namespace AspireElection;

/// <summary>Sends this node's heartbeats, and keeps the member list that the store returns.</summary>
internal sealed class MemberHeartbeat(ElectionContext context, IHeartbeatSource source)
{
    /// <summary>
    /// The delay of the heartbeat after a release, so that it does not compete with the successor's acquisition.
    /// </summary>
    private static readonly TimeSpan DelayAfterRelease = TimeSpan.FromMilliseconds(20);

    private readonly MemberLiveness _members = new(context.Clock);
    private readonly MemberRemoval _removal = new(context);
    private readonly WakeSignal _wake =
        new(context.Clock, context.Times.ClockCheckInterval) { Slack = context.Times.Slack.ToTicksOf(context.Clock) };
    private (Role Role, int Priority, string? Address)? _lastSent;
    private CancellationTokenSource? _request;
    private volatile bool _isRefreshRequested;
    private volatile bool _isStopped;
    private long _checkForChangeAt = long.MaxValue;
    private long _lastIterationAt = context.Clock.GetTimestamp();
    private long _roundTripTicks = -1;

    public IReadOnlyList<Member> Members => _members.All;

    /// <summary>
    /// The members whose heartbeat advanced within the last two heartbeat periods, including this node.
    /// </summary>
    public IReadOnlyList<Member> Alive => _members.Alive;

    /// <summary>
    /// The <see cref="Alive"/> members, plus those that appeared within the last two heartbeat periods.
    /// </summary>
    public IReadOnlyList<Member> Recent => _members.Recent;

    /// <summary>The duration of the last heartbeat that reached the server, or null before the first.</summary>
    public TimeSpan? RoundTrip =>
        Volatile.Read(ref _roundTripTicks) is >= 0 and var ticks ? TimeSpan.FromTicks(ticks) : null;

    /// <summary>The timestamp of the last attempt to send a heartbeat.</summary>
    public long LastIterationAt => Volatile.Read(ref _lastIterationAt);

    private ElectionDurations Times => context.Times;

    private TimeProvider Clock => context.Clock;

    private TimeSpan Period => Times.HeartbeatPeriod;

    /// <summary>Sends a heartbeat immediately, because this node's role or priority has changed.</summary>
    public void Refresh()
    {
        _isRefreshRequested = true;
        _wake.Set();
    }

    /// <summary>
    /// Sends a heartbeat within a retry period, if this node's state then differs from what it last sent.
    /// </summary>
    /// <remarks>
    /// The heartbeat's delay is random, because a lease notification reaches all followers at the same instant. It is
    /// at least half a retry period, because every follower is briefly a candidate during a handover, which is not
    /// worth two heartbeats each.
    /// </remarks>
    public void RefreshSoon() => SendChangesAfter(Times.RetryPeriod * (1 + context.Random.NextDouble()) / 2);

    /// <summary>Schedules the heartbeat that reports a released lease.</summary>
    public void RefreshAfterRelease() => SendChangesAfter(DelayAfterRelease);

    /// <summary>Queries the store for a candidate that joined after the last heartbeat.</summary>
    public async Task<bool> HasNewcomerAsync(CandidateId self)
    {
        try
        {
            // Read the known members before the query, because a concurrent heartbeat may add the new candidate to
            // them.
            var before = Members;
            var now = await context.Store.ListAsync(context.Election, CancellationToken.None)
                .WithTimeout(Times.RetryPeriod, Clock);
            return now.Any(m => m.Id != self && m.Role != Role.Observer && before.All(known => known.Id != m.Id));
        }
        catch (Exception exception)
        {
            context.Health.RecordFailure(exception);
            return false;
        }
    }

    /// <summary>Sends heartbeats until <see cref="StopAsync"/> is called.</summary>
    public async Task RunAsync()
    {
        await context.Threads.YieldAsync();
        var (next, woken) = (0L, false);
        while (!_isStopped)
        {
            if (IsDue(woken ? next : next - _wake.Slack))
                next = await SendAsync();
            var removalAt = RemovesStaleMembers ? _removal.DueAt : long.MaxValue;
            // Stop sets the wake signal, so this wait cannot miss a stop.
            woken = await _wake.WaitUntilAsync(
                Math.Min(Math.Min(next, removalAt), Interlocked.Read(ref _checkForChangeAt)));
        }
    }

    /// <summary>Cancels the heartbeat in flight. Only <see cref="LeaveAsync"/> sends a request after this.</summary>
    public Task StopAsync()
    {
        _isStopped = true;
        Interlocked.MemoryBarrier();
        _wake.Set();
        return _request is { } request ? context.Threads.CancelAsync(request) : Task.CompletedTask;
    }

    public async Task LeaveAsync()
    {
        try
        {
            var self = source.Describe();
            // Leaving the member list is best effort: an unavailable store must not delay shutdown.
            using var timeout = new CancellationTokenSource(RequestTimeout.Cleanup, Clock);
            await context.Store.LeaveAsync(self.Election, self.Id, timeout.Token)
                .WithTimeout(RequestTimeout.Cleanup, Clock);
        }
        catch (Exception exception)
        {
            // The leader removes this member after the node timeout anyway.
            context.Health.RecordFailure(exception);
        }
    }

    /// <summary>Sends a heartbeat, and returns the timestamp at which the next one is due.</summary>
    private async Task<long> SendAsync()
    {
        // The first heartbeat period is random. Otherwise nodes that start together would send their heartbeats at the
        // same instant, and delay the leader's renewal.
        var next = Clock.After(_lastSent is null ? Period * context.Random.NextDouble() : Period);
        Volatile.Write(ref _lastIterationAt, Clock.GetTimestamp());
        // The cancellation source is not disposed, because another thread may cancel it just as the request completes.
        // It is reused until a heartbeat succeeds: one that timed out may still be queued, and must not be sent after
        // the node has left.
        var request = _request ?? new CancellationTokenSource();
        Interlocked.Exchange(ref _request, request);
        try
        {
            // The stop flag is checked after the cancellation source is published, so that a concurrent Stop is never
            // missed.
            if (_isStopped)
                return next;
            _isRefreshRequested = false;
            var isDue = _removal.TakeDue();
            var self = source.Describe();
            var sent = Clock.GetTimestamp();
            var members = await context.Store.HeartbeatAsync(self, request.Token)
                .WithTimeout(Times.MembershipTimeout, Clock, request.Token);
            context.Health.RecordHeartbeat(wasRefused: false);
            if (members is not CachedMembers)
            {
                Volatile.Write(ref _roundTripTicks, Clock.GetElapsedTime(sent).Ticks);
                context.Health.RecordSuccess();
            }

            _lastSent = AdvertisedStateOf(self);
            _members.Update(members, Period * 2);
            context.Labels.OnMembersUpdated(Members);
            source.OnMembersUpdated();
            var removed = RemovesStaleMembers ? await _removal.RunAsync(isDue, _lastIterationAt, request.Token) : 0;
            _request = null;
            // Refresh this node's member list immediately. Other nodes see the removal of stale members with their next
            // heartbeat.
            if (removed > 0)
                return Clock.GetTimestamp();
            _removal.Schedule(_members, self.Id);
            return next;
        }
        catch (OperationCanceledException) when (_isStopped)
        {
            return next;
        }
        catch (Exception exception)
        {
            context.Health.RecordHeartbeat(wasRefused: exception is StoreUnavailableException);
            context.Health.RecordContactFailure(exception);
            return Clock.After(Times.RetryPeriod);
        }
    }

    /// <summary>Whether a heartbeat is due, either by schedule or because this node's state has changed.</summary>
    private bool IsDue(long next)
    {
        if (_isRefreshRequested ||
            Clock.GetTimestamp() >= (RemovesStaleMembers ? Math.Min(next, _removal.DueAt) : next))
            return true;
        var checkAt = Interlocked.Read(ref _checkForChangeAt);
        if (Clock.GetTimestamp() < checkAt)
            return false;
        Interlocked.CompareExchange(ref _checkForChangeAt, long.MaxValue, checkAt);
        return HasChanged();
    }

    private void SendChangesAfter(TimeSpan time)
    {
        var at = Clock.After(time);
        if (at < Interlocked.Read(ref _checkForChangeAt))
            Interlocked.Exchange(ref _checkForChangeAt, at);
        _wake.Set();
    }

    private bool HasChanged()
    {
        try
        {
            return AdvertisedStateOf(source.Describe()) != _lastSent;
        }
        catch (Exception)
        {
            // The application's address function threw, which must not end this loop. The heartbeat then fails the same
            // way, and is logged and retried.
            return true;
        }
    }

    /// <summary>
    /// The fields whose change triggers an early heartbeat. The term is not among them, because it changes on every
    /// follower at each handover.
    /// </summary>
    private static (Role Role, int Priority, string? Address) AdvertisedStateOf(Member self) =>
        (self.Role, self.Priority, self.Address);

    /// <summary>Whether this node removes members that crashed without leaving. Only the leader does.</summary>
    private bool RemovesStaleMembers => _lastSent?.Role == Role.Leader;
}
