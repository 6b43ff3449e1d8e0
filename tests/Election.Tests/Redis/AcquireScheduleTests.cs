using AspireElection.Stores.Redis;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Redis;

/// <summary>
/// Tests when a queued candidate retries acquiring the lease on Redis, given that responses and Pub/Sub messages arrive
/// in any order.
/// </summary>
public sealed class AcquireScheduleTests
{
    private static readonly CandidateId s_self = new("me", "1");
    private static readonly TimeSpan s_trustWindow = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_grace = TimeSpan.FromMilliseconds(200);

    private readonly SimulatedClock _clock = new();
    private readonly AcquireSchedule _schedule;

    public AcquireScheduleTests()
    {
        var candidacy = new Candidacy("election", s_self, TimeSpan.FromSeconds(10));
        _schedule = new AcquireSchedule(_clock, candidacy);
        // Another node may still trust this term, regardless of what the server reports now.
        candidacy.Saw(new Sighting(new Leader("other", "2", null, 5, default), s_trustWindow.Ticks));
    }

    [Fact]
    public void A_candidate_denied_a_lease_reserved_for_it_waits_until_the_previous_term_must_have_expired()
    {
        _schedule.StartAttempt();
        _schedule.OnRejected(CreateState(LeaseStatus.Reserved, s_self.ToString(), 1), _clock.Now, 0, 0);
        Assert.Equal((s_trustWindow + TimeSpan.FromMilliseconds(1)).Ticks, _schedule.Window.DueAt(_clock));
    }

    [Fact]
    public void A_pubsub_message_overtaken_by_a_rejected_acquire_does_not_remove_waiters_from_the_queue()
    {
        var granted = CreateState(LeaseStatus.Held, "other#2", 1) with { QueueLength = 0, QueueHead = [] };
        _schedule.StartAttempt();
        _schedule.OnRejected(granted with { QueueLength = 1, QueueHead = [s_self.ToString()] }, _clock.Now, 0, 0);
        _schedule.OnMessage(granted);
        Assert.Equal([s_self.ToString()], _schedule.State!.QueueHead);
    }

    [Fact]
    public void A_lease_reservation_published_after_a_rejected_acquire_triggers_an_immediate_retry()
    {
        _schedule.StartAttempt();
        _schedule.OnRejected(CreateState(LeaseStatus.Reserved, s_self.ToString(), 1), _clock.Now, 0, 0);
        Assert.True(_schedule.OnMessage(CreateState(LeaseStatus.Reserved, s_self.ToString(), 2)));
        Assert.Equal(long.MinValue, _schedule.Window.DueAt(_clock));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_acquire_rejection_older_than_the_latest_pubsub_message_is_ignored(bool own)
    {
        _schedule.StartAttempt();
        Assert.True(_schedule.OnMessage(CreateState(LeaseStatus.Reserved, "next#1", 2)));
        _schedule.OnRejected(
            own
                ? CreateState(LeaseStatus.Reserved, s_self.ToString(), 1)
                : CreateState(LeaseStatus.Free, string.Empty, 1),
            _clock.Now,
            0,
            0);
        Assert.InRange(_schedule.Window.DueAt(_clock), s_grace.Ticks, s_grace.Ticks * 2);
    }

    [Fact]
    public void A_pubsub_message_older_than_an_acquire_rejection_does_not_change_the_retry_time()
    {
        _schedule.StartAttempt();
        _schedule.OnRejected(CreateState(LeaseStatus.Reserved, s_self.ToString(), 2), _clock.Now, 0, 0);
        Assert.False(_schedule.OnMessage(CreateState(LeaseStatus.Reserved, s_self.ToString(), 1)));
        Assert.Equal((s_trustWindow + TimeSpan.FromMilliseconds(1)).Ticks, _schedule.Window.DueAt(_clock));
    }

    private static LeaseState CreateState(LeaseStatus kind, string holder, long sequence) => new(
        kind, kind == LeaseStatus.Free ? TimeSpan.Zero : s_grace, 7, holder, null, default, TimeSpan.FromSeconds(10), 0,
        sequence, 0, []);
}
