using AspireElection.Timing;

namespace AspireElection;

/// <summary>Says that this node is here, and hears who else is.</summary>
internal sealed class MemberHeartbeat(ElectionContext with, IHeartbeatSource source)
{
    /// <summary>Who follows has taken the seat by then; a heartbeat sent at once would take the processor from it.</summary>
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

    /// <summary>Members whose heartbeat moved within the last two periods, this node among them.</summary>
    public IReadOnlyList<Member> Alive => _members.Alive;

    /// <summary>Like <see cref="Alive"/>, and those that were seen for the first time lately.</summary>
    public IReadOnlyList<Member> Recent => _members.Recent;

    /// <summary>How long the last heartbeat that the server answered took; null before the first.</summary>
    public TimeSpan? RoundTrip => Volatile.Read(ref _roundTripTicks) is >= 0 and var ticks ? TimeSpan.FromTicks(ticks) : null;

    /// <summary>When the loop last turned, as a timestamp.</summary>
    public long TurnedAt => Volatile.Read(ref _turnedAt);

    private LeadershipTimes Times => with.Times;

    private TimeProvider Clock => with.Clock;

    private TimeSpan Period => Times.HeartbeatPeriod;

    /// <summary>Sends a heartbeat at once: this node has changed its role.</summary>
    public void Refresh()
    {
        _sayNow = true;
        _wake.Set();
    }

    /// <summary>
    /// Others have changed what this node is: it says so within a retry period, unless it is again what it last said.
    /// Spread, because the same news reach all followers at one instant; and not in the first half, because in a hand-over
    /// nobody leads for a moment, and a thousand followers would each have to take back that they were candidates.
    /// </summary>
    public void RefreshSoon() => SayChangesAfter(Times.RetryPeriod * (1 + with.Random.NextDouble()) / 2);

    /// <summary>This node has given the seat back, and says so in a moment.</summary>
    public void GaveBack() => SayChangesAfter(AfterHandOver);

    /// <summary>Whether somebody stands who came after the last heartbeat; asks the store.</summary>
    public async Task<bool> HasNewcomerAsync(CandidateId self)
    {
        try
        {
            // A heartbeat may hear of the newcomer while the store is asked.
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

    /// <summary>Ends what is under way; nothing is sent after it but the leave.</summary>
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
            // A courtesy to readers of the list: a store that is away must not hold up the end of the process for it.
            using var limit = new CancellationTokenSource(RequestBound.Leaving, Clock);
            await with.Store.LeaveAsync(me.Election, me.Id, limit.Token).Within(RequestBound.Leaving, Clock);
        }
        catch (Exception exception)
        {
            // The list forgets a silent member by itself after the node timeout.
            with.Health.Failed(exception);
        }
    }

    /// <summary>Says that the node is here, and answers when to say so next.</summary>
    private async Task<long> BeatAsync()
    {
        // Many nodes that were started together would all beat at one instant, and a renewal would wait behind them.
        var next = Clock.After(_said is null ? Period * with.Random.NextDouble() : Period);
        Volatile.Write(ref _turnedAt, Clock.GetTimestamp());
        // Never disposed, because it may be cancelled in the moment in which the store answers.
        // Kept until one succeeds: a heartbeat that was given up may still queue, and must not follow the leave.
        var beating = _beating ?? new CancellationTokenSource();
        Interlocked.Exchange(ref _beating, beating);
        try
        {
            // After it can be found by who stops the node.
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
            // This node's own list shows it at once, those of others with their next heartbeats.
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

    /// <summary>Whether the next heartbeat is due, or has to be sent sooner for what it says.</summary>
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
            // The address of the user's threw. The heartbeat that follows throws as well, and is told and tried again; this
            // loop must not end with it.
            return true;
        }
    }

    /// <summary>
    /// What is news of a member. The term alone can wait for the next heartbeat: it would be news of every follower after
    /// each hand-over.
    /// </summary>
    private static (Role Role, int Priority, string? Address) WhatSays(Member self) =>
        (self.Role, self.Priority, self.Address);

    /// <summary>Who was killed could not leave. One node is enough to notice: the leader.</summary>
    private bool Removes => _said?.Role == Role.Leader;
}
