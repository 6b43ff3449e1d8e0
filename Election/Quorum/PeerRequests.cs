using System.Collections.Concurrent;
using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum;

/// <summary>Sends requests to peers and awaits their responses, each with a timeout.</summary>
internal sealed class PeerRequests(PeerList peers, TimeProvider clock, Action<string, byte[]> send)
{
    private readonly ConcurrentDictionary<long, (string Peer, TaskCompletionSource<byte[]?> Answer)> _pending = new();
    private long _last;

    /// <summary>
    /// Sends a request and returns the response, or null if it timed out or the peer could not serve it.
    /// </summary>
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
    /// Sends a request to all other peers concurrently and passes each response to <paramref name="isEnough"/>, until
    /// it returns true, all peers have responded, or the timeout elapses.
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
                // Enough peers have already responded, or the caller canceled.
                return null;
            }
        }
    }

    /// <summary>
    /// Sends a request to all other peers and waits until a majority has responded. A response counts only if
    /// <paramref name="take"/> returns true.
    /// </summary>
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

    /// <summary>Completes a pending request if the response comes from the peer that the request was sent to.</summary>
    public void Hear(string peer, PeerMessage.Answered answered)
    {
        if (_pending.TryGetValue(answered.Number, out var pending) && pending.Peer == peer)
            pending.Answer.TrySetResult(answered.Body);
    }
}
