using System.Runtime.CompilerServices;

namespace AspireElection.Stores;

/// <summary>Records when a fence first refused a term, for the node that holds it.</summary>
internal sealed class TermRefusal
{
    private const long Never = long.MaxValue;

    private static readonly ConditionalWeakTable<Term, TermRefusal> Watched = [];

    private readonly TimeProvider _clock;
    private long _refusedAt = Never;

    public TermRefusal(Term term, TimeProvider clock)
    {
        _clock = clock;
        Watched.AddOrUpdate(term, this);
    }

    public bool HasOccurred => Volatile.Read(ref _refusedAt) != Never;

    public static void Record(Term term)
    {
        if (Watched.TryGetValue(term, out var refusal))
            Interlocked.CompareExchange(ref refusal._refusedAt, refusal._clock.GetTimestamp(), Never);
    }

    public bool IsBefore(long timestamp) => Volatile.Read(ref _refusedAt) < timestamp;
}
