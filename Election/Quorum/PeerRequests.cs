using System.Collections.Concurrent;
using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum;

/// <summary>Asks peers and waits for their answers, each for a bounded time.</summary>
internal sealed class PeerRequests(PeerList peers, TimeProvider clock, Action<string, byte[]> send)
{
    private readonly ConcurrentDictionary<long, (string Peer, TaskCompletionSource<byte[]?> Answer)> _pending = new();
    private long _last;

    /// <summary>The answer; null where none came in time, or the peer could not give one.</summary>
    public async Task<byte[]?> AskAsync(
        string peer, string election, Question question, byte[] body, TimeSpan limit, CancellationToken cancellationToken)
    {
        var number = Interlocked.Increment(ref _last);
        var answer = new TaskCompletionSource<byte[]?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _pending[number] = (peer, answer);
        try
        {
            send(peer, new PeerMessage.Asked(election, number, question, body).ToBytes());
            return await answer.Task.WaitAsync(limit, clock, cancellationToken);
        }
        catch (TimeoutException)
        {
            return null;
        }
        finally
        {
            _pending.TryRemove(number, out _);
        }
    }

    /// <summary>
    /// Asks all others at once and hands over each answer as it comes, until that is enough, or all have answered, or the time is
    /// over.
    /// </summary>
    public async Task AskAllAsync(
        string election,
        Question question,
        byte[] body,
        TimeSpan limit,
        Func<string, byte[], bool> isEnough,
        CancellationToken cancellationToken)
    {
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var open = peers.Others.Keys.Select(async peer => (Peer: peer, Answer: await OneAsync(peer))).ToList();
        while (open.Count > 0)
        {
            var next = await Task.WhenAny(open);
            open.Remove(next);
            var (peer, answer) = await next;
            if (answer is null || !isEnough(peer, answer))
                continue;
            await enough.CancelAsync();
            break;
        }

        cancellationToken.ThrowIfCancellationRequested();

        async Task<byte[]?> OneAsync(string peer)
        {
            try
            {
                return await AskAsync(peer, election, question, body, limit, enough.Token);
            }
            catch (OperationCanceledException)
            {
                // Others were quicker, or nobody waits any more.
                return null;
            }
        }
    }

    /// <summary>The same until a majority has answered. An answer counts where <paramref name="take"/> takes it.</summary>
    public Task AskMajorityAsync(
        string election,
        Question question,
        byte[] body,
        TimeSpan limit,
        Headcount count,
        Func<string, byte[], bool> take,
        CancellationToken cancellationToken) =>
        AskAllAsync(election, question, body, limit, (peer, answer) =>
        {
            if (take(peer, answer))
                count.Add(peer);
            return count.IsMajority;
        }, cancellationToken);

    /// <summary>An answer came; it counts only from the peer that was asked.</summary>
    public void Hear(string peer, PeerMessage.Answered answered)
    {
        if (_pending.TryGetValue(answered.Number, out var pending) && pending.Peer == peer)
            pending.Answer.TrySetResult(answered.Body);
    }
}
