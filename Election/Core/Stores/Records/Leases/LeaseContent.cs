using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Stores.Records;

/// <summary>A candidate in the queue.</summary>
internal sealed record QueuedCandidate(string NodeId, string Incarnation, int Priority)
{
    [JsonIgnore]
    public CandidateId Id => new(NodeId, Incarnation);
}

/// <summary>The current or last term of an election.</summary>
/// <param name="Token">The fencing token.</param>
/// <param name="FirstToken">The first token since the record was created. Lower ones were lost with its data.</param>
/// <param name="NodeId">The holder's node ID.</param>
/// <param name="Incarnation">The holder's incarnation.</param>
/// <param name="Address">The holder's URL, or null.</param>
/// <param name="Since">When the term started, for display.</param>
/// <param name="LeaseMilliseconds">The holder's lease duration.</param>
/// <param name="Stamp">
/// A random ID that changes when the lease is acquired, renewed or reserved, but not when only the queue changes.
/// Followers measure time from when they first see it.
/// </param>
/// <param name="Released">Whether the holder released the lease.</param>
/// <param name="Successor">The candidate for which a released lease is reserved, or null.</param>
internal sealed record StoredTerm(
    long Token,
    long FirstToken,
    string NodeId,
    string Incarnation,
    string? Address,
    DateTimeOffset Since,
    double LeaseMilliseconds,
    string Stamp,
    bool Released = false,
    QueuedCandidate? Successor = null)
{
    [JsonIgnore]
    public TimeSpan LeaseDuration => TimeSpan.FromMilliseconds(LeaseMilliseconds);

    public bool IsHeldBy(CandidateId id) => !Released && new CandidateId(NodeId, Incarnation) == id;
}

/// <summary>
/// The lease record. It includes the queue, so that one poll shows a candidate both the lease and its own position, and
/// one write releases the lease and names the successor.
/// </summary>
/// <param name="Term">The current or last term, or null if there has been none.</param>
/// <param name="Queue">The waiting candidates, with the next one first.</param>
internal sealed record LeaseContent(StoredTerm? Term, IReadOnlyList<QueuedCandidate> Queue)
    : IRecordContent<LeaseContent>
{
    public static string Name => "lease";

    public static JsonTypeInfo<Envelope<LeaseContent>> TypeInfo => RecordJson.Default.EnvelopeLeaseContent;

    public static LeaseContent Empty { get; } = new(null, []);

    public static string Remedy =>
        "a running leader may repair it with its next renewal, so delete it only if it is still damaged after one " +
        "lease duration";

    public bool IsValid()
    {
        if (Term is not null)
        {
            var isInRange = Term is { Token: > 0 and < FencingToken.Max, LeaseMilliseconds: > 0 and <= uint.MaxValue };
            if (!isInRange || !Remembers(Term.Token))
                return false;
        }

        return Queue.All(waiter => waiter is not null);
    }

    public bool IsHeldUnder(Term term) => Term?.Token == term.Token && Term.IsHeldBy(term.Candidate);

    /// <summary>Whether the term with this fencing token was granted since the record was created.</summary>
    public bool Remembers(long token) => token >= Term?.FirstToken && token <= Term.Token;

    /// <summary>Whether a candidate still has to join the queue, and there is room for it.</summary>
    public bool Admits(QueuedCandidate waiter) => Queue.Count < RecordMembers.MaxEntries && !Queue.Contains(waiter);

    /// <summary>Lists the waiters that precede a candidate, other than one for which the lease is reserved.</summary>
    public IEnumerable<QueuedCandidate> AheadOf(QueuedCandidate waiter)
    {
        var ahead = Queue.Contains(waiter)
            ? Queue.TakeWhile(other => other != waiter)
            : Queue.Where(other => Outranks(other, waiter));
        return ahead.Where(other => other.Id != waiter.Id && other.Id != Term?.Successor?.Id);
    }

    /// <summary>
    /// Adds a waiter by rank. It precedes other incarnations of its node, which have most likely crashed.
    /// </summary>
    public LeaseContent Enqueue(QueuedCandidate waiter)
    {
        var others = Queue.Where(other => other.Id != waiter.Id).ToList();
        others.Insert(others.Count(other => Outranks(other, waiter)), waiter);
        return this with { Queue = others };
    }

    /// <summary>Removes waiters, and passes on a reservation for one of them.</summary>
    public LeaseContent Dequeue(IReadOnlyCollection<CandidateId> ids, string stamp)
    {
        var rest = this with { Queue = [.. Queue.Where(waiter => !ids.Contains(waiter.Id))] };
        var removesSuccessor = Term?.Successor is { } successor && ids.Contains(successor.Id);
        return removesSuccessor ? rest.Release(stamp) : rest;
    }

    /// <summary>Ends the term, and reserves the lease for the next candidate.</summary>
    public LeaseContent Release(string stamp)
    {
        var successor = Queue.Count > 0 ? Queue[0] : null;
        return this with { Term = Term! with { Stamp = stamp, Released = true, Successor = successor } };
    }

    private static bool Outranks(QueuedCandidate one, QueuedCandidate other) =>
        Rank.Compare(one.Priority, one.NodeId, other.Priority, other.NodeId) < 0;
}
