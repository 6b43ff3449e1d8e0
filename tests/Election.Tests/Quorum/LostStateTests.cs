using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Quorum;

/// <summary>
/// A peer whose log was corrupt neither votes nor campaigns until a leader has brought it up to date.
/// </summary>
public sealed class LostStateTests
{
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(100);
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(1);

    private readonly RaftState _peer = new(
        new RaftSettings { Self = "b", Peers = ["a", "b", "c"] },
        RestoredState.Empty with { HasLostState = true },
        new Random(1),
        Start);

    [Fact]
    public void A_peer_that_lost_its_state_neither_votes_nor_campaigns()
    {
        Assert.False(GetResponse<PreVoteResponse>(Start, new PreVoteRequest("c", "b", 7, 1, 0, 0)).Granted);
        Assert.False(GetResponse<VoteResponse>(Start, new VoteRequest("c", "b", 7, 0, 0, -1)).Granted);
        _peer.SubmitBid(Start, new Bid(0, LeaseDuration, []));
        Assert.Equal(TimeSpan.MaxValue, _peer.WakeAt);
        _peer.Step(Start, new TimeoutNow("c", "b", 7));
        Assert.Equal(RaftRole.Follower, _peer.Role);
    }

    [Fact]
    public void A_peer_that_lost_its_state_recovers_only_with_a_lease_and_a_commit_from_the_current_term()
    {
        // A newly elected leader does not know the commit index yet, although its log contains all committed entries.
        Deliver(new AppendEntries("a", "b", 7, 0, 0, [], 0, 1, LeaseDuration, []));
        Deliver(new AppendEntries("a", "b", 7, 0, 0, [Entry(1, 6), Entry(2, 7)], 1, 2, LeaseDuration, []));
        // A message without a lease, or with a commit index beyond the entries sent, does not let the peer recover
        // either.
        Deliver(new AppendEntries("a", "b", 7, 2, 7, [], 2, 0, TimeSpan.Zero, []));
        Deliver(new AppendEntries("a", "b", 7, 2, 7, [], 3, 3, LeaseDuration, []));
        Assert.True(_peer.HasLostState);
        Assert.False(
            GetResponse<VoteResponse>(Start + (LeaseDuration * 2), new VoteRequest("c", "b", 8, 9, 7, -1)).Granted);
    }

    [Fact]
    public void A_peer_that_recovered_its_lost_state_votes_only_after_the_leaders_lease_expires()
    {
        Deliver(new AppendEntries("a", "b", 7, 0, 0, [Entry(1, 6), Entry(2, 7)], 2, 1, LeaseDuration, []));
        Assert.False(_peer.HasLostState);
        Assert.False(
            GetResponse<VoteResponse>(Start + (LeaseDuration / 2), new VoteRequest("c", "b", 8, 9, 7, -1)).Granted);
        Assert.False(
            GetResponse<VoteResponse>(Start + (LeaseDuration * 2), new VoteRequest("c", "b", 8, 1, 6, -1)).Granted);
        Assert.True(
            GetResponse<VoteResponse>(Start + (LeaseDuration * 2), new VoteRequest("c", "b", 8, 2, 7, -1)).Granted);
    }

    private static LogEntry Entry(long index, long term) => new(index, term, EntryKind.Command, [1]);

    private void Deliver(RaftMessage message)
    {
        _peer.Step(Start, message);
        while (_peer.TakeReady() is not null)
        {
        }
    }

    private T GetResponse<T>(TimeSpan now, RaftMessage message)
        where T : RaftMessage
    {
        _peer.Step(now, message);
        T? response = null;
        while (_peer.TakeReady() is { } ready)
            response = ready.Messages.OfType<T>().LastOrDefault() ?? response;
        return response!;
    }
}
