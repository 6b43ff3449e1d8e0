using AspireElection.Stores.Redis;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Stores;

/// <summary>When a queued candidate retries on Redis, given that responses and messages arrive in any order.</summary>
public sealed class NextTryTests
{
    private static readonly CandidateId s_me = new("me", "1");
    private static readonly TimeSpan s_trust = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_grace = TimeSpan.FromMilliseconds(200);

    private readonly SimulatedClock _clock = new();
    private readonly NextTry _next;

    public NextTryTests()
    {
        var candidacy = new Candidacy("election", s_me, TimeSpan.FromSeconds(10));
        _next = new NextTry(_clock, candidacy);
        // Another node may still trust this term, regardless of what the server reports now.
        candidacy.Saw(new Sighting(new Leader("other", "2", null, 5, default), s_trust.Ticks));
    }

    [Fact]
    public void A_candidate_denied_its_own_reservation_waits_until_the_trusted_term_expires()
    {
        _next.Begin();
        _next.Refused(Seat(SeatKind.Reserved, s_me.ToString(), 1), _clock.Now, 0, 0);
        Assert.Equal((s_trust + TimeSpan.FromMilliseconds(1)).Ticks, _next.Prospect.DueAt(_clock));
    }

    [Fact]
    public void A_message_overtaken_by_a_rejection_does_not_remove_waiters_from_the_queue()
    {
        var granted = Seat(SeatKind.Held, "other#2", 1) with { Waiting = 0, Line = [] };
        _next.Begin();
        _next.Refused(granted with { Waiting = 1, Line = [s_me.ToString()] }, _clock.Now, 0, 0);
        _next.Told(granted);
        Assert.Equal([s_me.ToString()], _next.Seat!.Line);
    }

    [Fact]
    public void A_reservation_published_after_a_rejection_is_used_immediately()
    {
        _next.Begin();
        _next.Refused(Seat(SeatKind.Reserved, s_me.ToString(), 1), _clock.Now, 0, 0);
        Assert.True(_next.Told(Seat(SeatKind.Reserved, s_me.ToString(), 2)));
        Assert.Equal(long.MinValue, _next.Prospect.DueAt(_clock));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rejection_older_than_the_latest_message_is_ignored(bool own)
    {
        _next.Begin();
        Assert.True(_next.Told(Seat(SeatKind.Reserved, "next#1", 2)));
        _next.Refused(own ? Seat(SeatKind.Reserved, s_me.ToString(), 1) : Seat(SeatKind.Free, string.Empty, 1), _clock.Now, 0, 0);
        Assert.InRange(_next.Prospect.DueAt(_clock), s_grace.Ticks, s_grace.Ticks * 2);
    }

    [Fact]
    public void A_message_older_than_a_rejection_does_not_undo_it()
    {
        _next.Begin();
        _next.Refused(Seat(SeatKind.Reserved, s_me.ToString(), 2), _clock.Now, 0, 0);
        Assert.False(_next.Told(Seat(SeatKind.Reserved, s_me.ToString(), 1)));
        Assert.Equal((s_trust + TimeSpan.FromMilliseconds(1)).Ticks, _next.Prospect.DueAt(_clock));
    }

    private static SeatState Seat(SeatKind kind, string holder, long number) => new(
        kind, kind == SeatKind.Free ? TimeSpan.Zero : s_grace, 7, holder, null, default, TimeSpan.FromSeconds(10), 0, number, 0, []);
}
