using AspireElection.Timing;

namespace AspireElection;

/// <summary>Sends this node's heartbeats, and keeps the member list that the store returns.</summary>
internal sealed class MemberHeartbeat(ElectionContext with, IHeartbeatSource source)
{
    /// <summary>
    /// The delay of the heartbeat after a release, so that it does not compete with the successor's acquisition.
    /// </summary>
    private static readonly TimeSpan AfterHandOver = TimeSpan.FromMilliseconds(20);

    private readonly LivingMembers _members = new(with.Clock);
    private readonly MemberRemoval _removal = new(with);
    private readonly Wake _wake = new(with.Clock, with.Times.Slice) { Slack = with.Times.Slack.ToTicksOf(with.Clock) };
    private (Role Role, int Priority, string? Address)? _said;
    private CancellationTokenSource? _beating;
    private volatile bool _sayNow;
    private volatile bool _stops;
    private long _compareAt = long.MaxValue;
    private long _turnedAt = with.Clock.GetTimestamp();
    private long _roundTripTicks = -1;

    public IReadOnlyList<Member> Members => _members.All;

    /// <summary>The members whose heartbeat advanced within the last two periods, including this node.</summary>
    public IReadOnlyList<Member> Alive => _members.Alive;

    /// <summary>The <see cref="Alive"/> members, plus those that appeared within the last two periods.</summary>
    public IReadOnlyList<Member> Recent => _members.Recent;

    /// <summary>The duration of the last heartbeat that reached the server, or null before the first.</summary>
    public TimeSpan? RoundTrip => Volatile.Read(ref _roundTripTicks) is >= 0 and var ticks ? TimeSpan.FromTicks(ticks) : null;

    /// <summary>The timestamp of the last attempt to send a heartbeat.</summary>
    public long TurnedAt => Volatile.Read(ref _turnedAt);

    private LeadershipTimes Times => with.Times;

    private TimeProvider Clock => with.Clock;

    private TimeSpan Period => Times.HeartbeatPeriod;

    /// <summary>Sends a heartbeat immediately, because this node's role or priority has changed.</summary>
    public void Refresh()
    {
        _sayNow = true;
        _wake.Set();
    }

    /// <summary>
    /// Sends a heartbeat within a retry period, if this node's state then differs from what it last sent.
    /// </summary>
    /// <remarks>
    /// The delay is random, because a notification reaches all followers at the same instant. It is at least half a
    /// retry period, because every follower is briefly a candidate during a handover, which is not worth two heartbeats
    /// each.
    /// </remarks>
    public void RefreshSoon() => SayChangesAfter(Times.RetryPeriod * (1 + with.Random.NextDouble()) / 2);

    /// <summary>Schedules the heartbeat that reports a released lease.</summary>
    public void GaveBack() => SayChangesAfter(AfterHandOver);

    /// <summary>Queries the store for a candidate that joined after the last heartbeat.</summary>
    public async Task<bool> HasNewcomerAsync(CandidateId self)
    {
        try
        {
            // Read before the query, because a concurrent heartbeat may add the newcomer to the list.
            var before = Members;
            var now = await with.Store.ListAsync(with.Election, CancellationToken.None).Within(Times.RetryPeriod, Clock);
            return now.Any(m => m.Id != self && m.Role != Role.Observer && before.All(known => known.Id != m.Id));
        }
        catch (Exception exception)
        {
            with.Health.Failed(exception);
            return false;
        }
    }

    /// <summary>Sends heartbeats until <see cref="Stop"/> is called.</summary>
    public async Task RunAsync()
    {
        await with.Threads.OffTheCallerAsync();
        var (next, woken) = (0L, false);
        while (!_stops)
        {
            if (IsDue(woken ? next : next - _wake.Slack))
                next = await BeatAsync();
            var removalAt = Removes ? _removal.DueAt : long.MaxValue;
            // Stop sets the signal, so this wait cannot miss it.
            woken = await _wake.WaitUntilAsync(Math.Min(Math.Min(next, removalAt), Interlocked.Read(ref _compareAt)));
        }
    }

    /// <summary>Cancels the heartbeat in flight. Only <see cref="LeaveAsync"/> sends a request after this.</summary>
    public void Stop()
    {
        _stops = true;
        Interlocked.MemoryBarrier();
        _beating?.Cancel();
        _wake.Set();
    }

    public async Task LeaveAsync()
    {
        try
        {
            var me = source.Describe();
            // Leaving is best effort: an unavailable store must not delay shutdown.
            using var limit = new CancellationTokenSource(RequestBound.Leaving, Clock);
            await with.Store.LeaveAsync(me.Election, me.Id, limit.Token).Within(RequestBound.Leaving, Clock);
        }
        catch (Exception exception)
        {
            // The leader removes this member after the node timeout anyway.
            with.Health.Failed(exception);
        }
    }

    /// <summary>Sends a heartbeat, and returns the timestamp at which the next one is due.</summary>
    private async Task<long> BeatAsync()
    {
        // The first period is random. Otherwise nodes that start together would send their heartbeats at the same
        // instant, and delay the leader's renewal.
        var next = Clock.After(_said is null ? Period * with.Random.NextDouble() : Period);
        Volatile.Write(ref _turnedAt, Clock.GetTimestamp());
        // Not disposed, because another thread may cancel it just as the request completes. It is reused until a
        // heartbeat succeeds: one that timed out may still be queued, and must not be sent after the node has left.
        var beating = _beating ?? new CancellationTokenSource();
        Interlocked.Exchange(ref _beating, beating);
        try
        {
            // Checked after the source is published, so that a concurrent Stop is never missed.
            if (_stops)
                return next;
            _sayNow = false;
            var isDue = _removal.TakeDue();
            var said = source.Describe();
            var sent = Clock.GetTimestamp();
            var members = await with.Store.HeartbeatAsync(said, beating.Token).Within(Times.MembersBound, Clock, beating.Token);
            with.Health.HeartbeatEnded(wasRefused: false);
            if (members is not RecalledMembers)
            {
                Volatile.Write(ref _roundTripTicks, Clock.GetElapsedTime(sent).Ticks);
                with.Health.Reached();
            }

            _said = WhatSays(said);
            _members.Hear(members, Period * 2);
            source.OnMembersUpdated();
            var removed = Removes ? await _removal.RunAsync(isDue, _turnedAt, beating.Token) : 0;
            _beating = null;
            // Refresh this node's list immediately. Other nodes see the removal with their next heartbeat.
            if (removed > 0)
                return Clock.GetTimestamp();
            _removal.Plan(_members, said.Id);
            return next;
        }
        catch (OperationCanceledException) when (_stops)
        {
            return next;
        }
        catch (Exception exception)
        {
            with.Health.HeartbeatEnded(wasRefused: exception is StoreUnavailableException);
            with.Health.Failed(exception);
            return Clock.After(Times.RetryPeriod);
        }
    }

    /// <summary>Whether a heartbeat is due, either by schedule or because this node's state has changed.</summary>
    private bool IsDue(long next)
    {
        if (_sayNow || Clock.GetTimestamp() >= (Removes ? Math.Min(next, _removal.DueAt) : next))
            return true;
        var compareAt = Interlocked.Read(ref _compareAt);
        if (Clock.GetTimestamp() < compareAt)
            return false;
        Interlocked.CompareExchange(ref _compareAt, long.MaxValue, compareAt);
        return SaysAnother();
    }

    private void SayChangesAfter(TimeSpan time)
    {
        var at = Clock.After(time);
        if (at < Interlocked.Read(ref _compareAt))
            Interlocked.Exchange(ref _compareAt, at);
        _wake.Set();
    }

    private bool SaysAnother()
    {
        try
        {
            return WhatSays(source.Describe()) != _said;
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
    private static (Role Role, int Priority, string? Address) WhatSays(Member self) =>
        (self.Role, self.Priority, self.Address);

    /// <summary>Whether this node removes members that crashed without leaving. Only the leader does.</summary>
    private bool Removes => _said?.Role == Role.Leader;
}
