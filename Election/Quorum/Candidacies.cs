using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.Replicated;

namespace AspireElection.Stores.Quorum;

/// <summary>A candidacy that waits at this peer.</summary>
internal sealed class WaitingCandidacy(Candidacy candidacy)
{
    public Candidacy Candidacy => candidacy;

    public TaskCompletionSource<Grant> Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>It was cancelled, or granted: it does not stand any more.</summary>
    public bool IsOver => Granted.Task.IsCompleted;

    /// <summary>What it told the protocol when it stood; null before.</summary>
    public Bid? Bid { get; set; }
}

/// <summary>Those who wait at one peer, of which the best stands for it.</summary>
internal sealed class Candidacies(TimeProvider clock)
{
    /// <summary>In the order of their arrival.</summary>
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
    /// The best that may stand now: priority, then node id, then arrival. Who knows of a later term than this peer does
    /// waits for the end that it was told: all that this peer had may have been lost.
    /// </summary>
    /// <param name="term">The latest term of this peer.</param>
    /// <param name="lookAt">When somebody else may stand.</param>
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

    /// <summary>Takes the one that has been granted the seat off the list; null when it has left meanwhile.</summary>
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
