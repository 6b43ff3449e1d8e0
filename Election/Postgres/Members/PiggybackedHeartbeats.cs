using System.Collections.Concurrent;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Tracks the members whose candidates are waiting for a lease. Their heartbeat is sent in the same round trip as the
/// next statement that waits for the lease, and their next heartbeat call returns the member list from that response.
/// The list may therefore be two waits (20 s) old.
/// </summary>
internal sealed class PiggybackedHeartbeats(TimeProvider clock)
{
    private readonly ConcurrentDictionary<(string Election, CandidateId Id), Entry> _entries = new();

    /// <summary>
    /// Records a heartbeat. Returns the member list if an identical heartbeat was recently sent with a statement that
    /// waits for the lease, or null if the caller must send the heartbeat now.
    /// </summary>
    public IReadOnlyList<Member>? RecordHeartbeat(Member self)
    {
        var now = clock.GetTimestamp();
        var previous = _entries.GetValueOrDefault((self.Election, self.Id));
        _entries[(self.Election, self.Id)] = new Entry(self, now, previous?.LastResponse);
        if (previous?.LastResponse is not { } response || response.Sent != self)
            return null;
        // A member with a short heartbeat interval may also be removed as stale soon, so its heartbeat cannot be
        // deferred to the next statement that waits for the lease.
        var interval = clock.GetElapsedTime(previous.RecordedAt, now);
        return interval >= WaitStatement.MaxDuration / 1.5 &&
            clock.GetElapsedTime(response.ReceivedAt, now) < interval * 1.5
            ? new CachedMembers(response.Members)
            : null;
    }

    /// <summary>
    /// Returns the heartbeat to send with a candidate's next wait for the lease, or null if none has been recorded yet.
    /// </summary>
    public Member? GetPending(Candidacy candidacy) =>
        _entries.GetValueOrDefault((candidacy.Election, candidacy.Id))?.Self;

    /// <summary>
    /// Records that a heartbeat was sent with a wait for the lease, together with the member list that the server
    /// returned.
    /// </summary>
    public void RecordResponse(Member sent, IReadOnlyList<Member> members)
    {
        // If the member is recording a different heartbeat concurrently, that heartbeat is sent separately.
        if (_entries.TryGetValue((sent.Election, sent.Id), out var previous))
            _entries.TryUpdate(
                (sent.Election, sent.Id),
                previous with { LastResponse = new Response(sent, clock.GetTimestamp(), members) },
                previous);
    }

    public void Forget(string election, CandidateId id) => _entries.TryRemove((election, id), out _);

    private sealed record Entry(Member Self, long RecordedAt, Response? LastResponse);

    private sealed record Response(Member Sent, long ReceivedAt, IReadOnlyList<Member> Members);
}
