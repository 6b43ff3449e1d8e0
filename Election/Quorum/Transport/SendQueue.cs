using System.Threading.Channels;

namespace AspireElection.Stores.Quorum.Transport;

/// <summary>
/// A bounded queue of messages for one peer. The oldest message is dropped when it is full, and expired messages are
/// skipped. Senders retry any message that matters.
/// </summary>
internal sealed class SendQueue(TimeProvider clock)
{
    private const int Capacity = 256;

    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private readonly Channel<(byte[] Content, long At)> _queue = Channel.CreateBounded<(byte[], long)>(
        new BoundedChannelOptions(Capacity) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true });

    private int _inFlight;

    /// <summary>Whether the queue is empty and the last dequeued message has been sent.</summary>
    public bool IsIdle => _queue.Reader.Count == 0 && Volatile.Read(ref _inFlight) == 0;

    public void Add(byte[] content) => _queue.Writer.TryWrite((content, clock.GetTimestamp()));

    /// <summary>Dequeues the next message. Calling this signals that the previous one has been sent.</summary>
    public async ValueTask<byte[]> NextAsync(CancellationToken cancellationToken)
    {
        Volatile.Write(ref _inFlight, 0);
        while (true)
        {
            await _queue.Reader.WaitToReadAsync(cancellationToken);
            Volatile.Write(ref _inFlight, 1);
            if (!_queue.Reader.TryRead(out var next))
                continue;
            var (content, at) = next;
            if (clock.GetElapsedTime(at) < MaxAge)
                return content;
        }
    }
}
