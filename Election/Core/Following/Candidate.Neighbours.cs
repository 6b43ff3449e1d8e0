using AspireElection.History;
using AspireElection.Neighbours;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <content>
/// A leader of this machine whose process has ended is replaced at once: who follows it gives back its very term, and the next one is granted
/// the seat as after any release. A process that is gone can do nothing any more, so nobody leads beside it.
/// </content>
public sealed partial class Candidate
{
    private readonly bool _replacesDead;
    private string? _followed;
    private long _diedAt = long.MinValue;

    /// <summary>Whether a lease goes on when its holder is gone. A lock of PostgreSQL ends with the session, and memory with the process.</summary>
    private static bool OutlivesProcesses(IElectionStore store) => store.Kind is not ("postgres" or "memory");

    /// <summary>The process with this socket has ended.</summary>
    internal void LeaderDied(string life)
    {
        if (_campaign.Stops || _observer.Last?.Leader is not { } leader || LifeSocket.In(leader.Incarnation) != life)
            return;
        // Also where another one gives the seat back: whoever follows tells how it came to it.
        _observer.SawEnd(leader.Term, "died");
        if (IsFirstDeath())
            _ = Apart.Start(() => GiveBackAsync(leader));
    }

    /// <summary>
    /// Another follower may see a death first and give the seat back: that must not be told as a hand-over. Looked at with the grant, because a
    /// leader that did hand over may end a moment later.
    /// </summary>
    private Succession SuccessionAt(Grant grant)
    {
        var seen = _observer.Before(grant);
        return _replacesDead && seen is { Ended: null, Previous: { } last } && LifeSocket.In(last.Incarnation) is { } life && DeathWatch.IsGone(life)
            ? seen with { Ended = "died" }
            : seen;
    }

    /// <summary>What killed one leader at once may kill each next one: then the lease gives the others time.</summary>
    private bool IsFirstDeath()
    {
        var now = Clock.GetTimestamp();
        var before = Interlocked.Exchange(ref _diedAt, now);
        return before == long.MinValue || now - before >= Times.Lease.ToTicksOf(Clock);
    }

    /// <summary>Somebody else leads.</summary>
    private void FollowLife(Leader leader)
    {
        if (!_replacesDead || leader.Incarnation == Id.Incarnation)
            return;
        var life = LifeSocket.In(leader.Incarnation);
        if (Interlocked.Exchange(ref _followed, life) is { } before && before != life)
            DeathWatch.Leave(before, this);
        if (life is not null)
            DeathWatch.Follow(life, this);
    }

    private async Task GiveBackAsync(Leader dead)
    {
        try
        {
            using var limit = new CancellationTokenSource(Times.Lease, Clock);
            await Store.ReleaseAsync(new Term(Election, new CandidateId(dead.NodeId, dead.Incarnation), dead.Term), limit.Token);
            ElectionLog.ReplacesDead(Logger, dead.NodeId, Election, dead.Term);
        }
        catch (Exception exception) when (exception is StoreUnavailableException or OperationCanceledException)
        {
            // Its lease ends the term.
        }
    }
}
