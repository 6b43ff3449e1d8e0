using System.Runtime.CompilerServices;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Receives the announcements of the leader in this process. If it is read too slowly, the oldest announcements are
/// dropped and counted in <see cref="Lost"/>. Dispose it at any time to unsubscribe. Only one reader at a time is
/// supported.
/// </summary>
public sealed class Listener : IDisposable
{
    private readonly Subscription<Announcement> _announcements;
    private Announcement.Heartbeat? _acknowledged;
    private long _term;

    internal Listener(Subscription<Announcement> announcements) => _announcements = announcements;

    /// <summary>Gets the number of announcements that were dropped because this listener was too slow.</summary>
    public long Lost => _announcements.Lost;

    /// <summary>
    /// Reads announcements in order until the listener is disposed. An announcement of an older term is never returned
    /// after one of a newer term.
    /// </summary>
    /// <param name="cancellationToken">
    /// A token that stops the enumeration with an <see cref="OperationCanceledException"/>. The listener stays
    /// subscribed.
    /// </param>
    public IAsyncEnumerable<Announcement> ReadAsync(CancellationToken cancellationToken = default) =>
        CallerContext.Leave(ReadAnnouncementsAsync(cancellationToken));

    private async IAsyncEnumerable<Announcement> ReadAnnouncementsAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var announcement in _announcements.ReadAsync(cancellationToken))
        {
            var term = announcement.Leader.Term;
            if (term < _term || (term == _term && announcement is Announcement.Leads))
                continue;
            _term = term;
            yield return announcement;
        }
    }

    /// <summary>
    /// Acknowledges a heartbeat to the leader. Has no effect if this listener has already acknowledged the same
    /// heartbeat or a newer one.
    /// </summary>
    public void Acknowledge(Announcement.Heartbeat heartbeat)
    {
        ArgumentNullException.ThrowIfNull(heartbeat);
        for (var last = Volatile.Read(ref _acknowledged); last is null || IsNewer(heartbeat, last);)
        {
            var found = Interlocked.CompareExchange(ref _acknowledged, heartbeat, last);
            if (found == last)
            {
                heartbeat.Acknowledge();
                return;
            }

            last = found;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _announcements.Dispose();

    private static bool IsNewer(Announcement.Heartbeat one, Announcement.Heartbeat other) =>
        (one.Leader.Term, one.Number).CompareTo((other.Leader.Term, other.Number)) > 0;
}
