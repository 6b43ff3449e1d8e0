using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.Replicated;

namespace AspireElection.Stores.Quorum;

/// <summary>A candidacy that is waiting for leadership at this peer.</summary>
internal sealed class WaitingCandidacy(Candidacy candidacy)
{
    public Candidacy Candidacy => candidacy;

    public TaskCompletionSource<Grant> Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether the candidacy was granted, canceled or failed, and so no longer campaigns.</summary>
    public bool IsOver => Granted.Task.IsCompleted;

    /// <summary>The bid submitted to Raft for this candidacy; null until it first campaigns.</summary>
    public Bid? Bid { get; set; }
}

/// <summary>The candidacies waiting at one peer. The peer campaigns on behalf of the highest-ranked one.</summary>
internal sealed class Candidacies(TimeProvider clock)
{
    /// <summary>The waiting candidacies in order of arrival.</summary>
    private readonly List<WaitingCandidacy> _waiting = [];

    public int Count => _waiting.Count(w => !w.IsOver);

    public void Add(WaitingCandidacy waiting) => _waiting.Add(waiting);

    public void Fail(Exception why)
    {
        foreach (var waiting in _waiting)
            waiting.Granted.TrySetException(why);
        _waiting.Clear();
    }

    /// <summary>
    /// Returns the best candidacy that may campaign now, ranked by priority, node id and arrival. A candidacy that has
    /// observed a later term than this peer waits until that term's lease expires, because this peer may have lost its
    /// state.
    /// </summary>
    /// <param name="term">This peer's current term.</param>
    /// <param name="lookAt">The earliest timestamp at which a deferred candidacy may campaign.</param>
    public WaitingCandidacy? Best(long term, out long lookAt)
    {
        _waiting.RemoveAll(w => w.IsOver);
        lookAt = long.MaxValue;
        WaitingCandidacy? best = null;
        foreach (var waiting in _waiting)
        {
            if (waiting.Candidacy.LostUntil(clock, token => token <= term) is > long.MinValue and var end)
                lookAt = Math.Min(lookAt, end);
            else if (best is null || IsBetter(waiting.Candidacy, best.Candidacy))
                best = waiting;
        }

        return best;
    }

    /// <summary>Removes and returns the candidacy that was elected, or null if it has since withdrawn.</summary>
    public WaitingCandidacy? Take(Holder holder)
    {
        var index = _waiting.FindIndex(w => w.Candidacy.Id == holder.Id && !w.IsOver);
        if (index < 0)
            return null;
        var waiting = _waiting[index];
        _waiting.RemoveAt(index);
        return waiting;
    }

    public Bid BidOf(WaitingCandidacy waiting)
    {
        var candidacy = waiting.Candidacy;
        var now = clock.GetUtcNow();
        return waiting.Bid ??= new Bid(candidacy.Priority, candidacy.LeaseDuration, Holder.Of(candidacy, now).ToBytes())
        {
            Name = candidacy.Id.NodeId,
            AtLeast = FencingToken.NextAt(0, candidacy.HighestToken, now),
        };
    }

    private static bool IsBetter(Candidacy one, Candidacy other) => Rank.Compare(one.Priority, one.Id.NodeId, other.Priority, other.Id.NodeId) < 0;
}
