using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.StateMachine;

namespace AspireElection.Stores.Quorum;

/// <summary>A candidacy that is waiting for leadership at this peer.</summary>
internal sealed class WaitingCandidacy(Candidacy candidacy)
{
    public Candidacy Candidacy => candidacy;

    public TaskCompletionSource<Grant> Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether the candidacy was granted, canceled or failed, and so no longer campaigns.</summary>
    public bool IsCompleted => Granted.Task.IsCompleted;

    /// <summary>
    /// The bid (priority, lease duration and identity) submitted to Raft for this candidacy; null until it first
    /// campaigns.
    /// </summary>
    public Bid? Bid { get; set; }
}

/// <summary>The candidacies waiting at one peer. The peer campaigns on behalf of the highest-ranked one.</summary>
internal sealed class Candidacies(TimeProvider clock)
{
    /// <summary>The pending requests to acquire the lease at this peer, in order of arrival.</summary>
    private readonly List<WaitingCandidacy> _waiting = [];

    public int Count => _waiting.Count(w => !w.IsCompleted);

    public void Add(WaitingCandidacy waiting) => _waiting.Add(waiting);

    public void Fail(Exception error)
    {
        foreach (var waiting in _waiting)
            waiting.Granted.TrySetException(error);
        _waiting.Clear();
    }

    /// <summary>
    /// Returns the best candidacy that may campaign now, ranked by priority, node id and arrival. A candidacy that has
    /// observed a later term than this peer waits until that term's lease expires, because this peer may have lost its
    /// state.
    /// </summary>
    /// <param name="term">This peer's current term.</param>
    /// <param name="recheckAt">The earliest timestamp at which a deferred candidacy may campaign.</param>
    public WaitingCandidacy? FindBest(long term, out long recheckAt)
    {
        _waiting.RemoveAll(w => w.IsCompleted);
        recheckAt = long.MaxValue;
        WaitingCandidacy? best = null;
        foreach (var waiting in _waiting)
        {
            if (waiting.Candidacy.LostUntil(clock, token => token <= term) is > long.MinValue and var end)
                recheckAt = Math.Min(recheckAt, end);
            else if (best is null || IsBetter(waiting.Candidacy, best.Candidacy))
                best = waiting;
        }

        return best;
    }

    /// <summary>Removes and returns the candidacy that was elected, or null if it has since withdrawn.</summary>
    public WaitingCandidacy? Remove(Holder holder)
    {
        var index = _waiting.FindIndex(w => w.Candidacy.Id == holder.Id && !w.IsCompleted);
        if (index < 0)
            return null;
        var waiting = _waiting[index];
        _waiting.RemoveAt(index);
        return waiting;
    }

    public Bid GetBid(WaitingCandidacy waiting)
    {
        var candidacy = waiting.Candidacy;
        var now = clock.GetUtcNow();
        return waiting.Bid ??= new Bid(
            candidacy.Priority, candidacy.LeaseDuration, Holder.From(candidacy, now).ToBytes())
        {
            Name = candidacy.Id.NodeId,
            MinTerm = FencingToken.NextAt(0, candidacy.HighestToken, now),
        };
    }

    private static bool IsBetter(Candidacy one, Candidacy other) =>
        Rank.Compare(one.Priority, one.Id.NodeId, other.Priority, other.Id.NodeId) < 0;
}
