using System.Collections.Concurrent;
using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum;

/// <summary>Sends requests to peers and awaits their responses, each with a timeout.</summary>
internal sealed class PeerRequests(PeerList peers, TimeProvider clock, Action<string, byte[]> send)
{
    private readonly ConcurrentDictionary<long, (string Peer, TaskCompletionSource<byte[]?> Response)> _pending = new();
    private long _lastNumber;

    /// <summary>
    /// Sends a request and returns the response, or null if it timed out or the peer could not serve it.
    /// </summary>
    public async Task<byte[]?> SendAsync(
        string peer,
        string election,
        RequestKind kind,
        byte[] body,
        TimeSpan timeout,
        CancellationToken cancellationToken)
    {
        var number = Interlocked.Increment(ref _lastNumber);
        var response = new TaskCompletionSource<byte[]?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _pending[number] = (peer, response);
        try
        {
            send(peer, new PeerMessage.Request(election, number, kind, body).ToBytes());
            return await response.Task.WaitAsync(timeout, clock, cancellationToken);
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
    public async Task BroadcastAsync(
        string election,
        RequestKind kind,
        byte[] body,
        TimeSpan timeout,
        Func<string, byte[], bool> isEnough,
        CancellationToken cancellationToken)
    {
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var outstanding =
            peers.Others.Keys.Select(async peer => (Peer: peer, Response: await SendOneAsync(peer))).ToList();
        while (outstanding.Count > 0)
        {
            var next = await Task.WhenAny(outstanding);
            outstanding.Remove(next);
            var (peer, response) = await next;
            if (response is null || !isEnough(peer, response))
                continue;
            await enough.CancelAsync();
            break;
        }

        cancellationToken.ThrowIfCancellationRequested();

        async Task<byte[]?> SendOneAsync(string peer)
        {
            try
            {
                return await SendAsync(peer, election, kind, body, timeout, enough.Token);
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
    /// <paramref name="accept"/> returns true.
    /// </summary>
    public Task SendToMajorityAsync(
        string election,
        RequestKind kind,
        byte[] body,
        TimeSpan timeout,
        QuorumTally tally,
        Func<string, byte[], bool> accept,
        CancellationToken cancellationToken) =>
        BroadcastAsync(election, kind, body, timeout, (peer, response) =>
        {
            if (accept(peer, response))
                tally.Add(peer);
            return tally.IsMajority;
        }, cancellationToken);

    /// <summary>Completes a pending request if the response comes from the peer that the request was sent to.</summary>
    public void OnResponse(string peer, PeerMessage.Response response)
    {
        if (_pending.TryGetValue(response.Number, out var pending) && pending.Peer == peer)
            pending.Response.TrySetResult(response.Body);
    }
}
