using AspireElection.Stores.Quorum.StateMachine;
using AspireElection.Stores.Quorum.Transport;
using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum;

/// <content>Handles messages and requests from other peers.</content>
public sealed partial class QuorumStore
{
    /// <summary>
    /// The maximum number of requests served concurrently. Further requests are dropped, and the sender retries.
    /// </summary>
    private const int MaxConcurrentRequests = 512;

    /// <summary>The time limit for serving a request. No requester waits longer than this.</summary>
    private static readonly TimeSpan ResponseTimeout = RequestTimeout.Max;

    private int _activeRequests;

    private void OnMessage(Connection connection, ReadOnlyMemory<byte> content)
    {
        switch (PeerMessage.Parse(content, connection.Peer, _peers.Self))
        {
            case PeerMessage.Raft raft when connection.Peer != Claim.Client:
                TryGetGroup(raft.Election)?.Receive(raft.Message);
                break;
            case PeerMessage.Request request:
                _ = HandleRequestAsync(connection, request);
                break;
            case PeerMessage.Response response:
                _requests.OnResponse(connection.Peer, response);
                break;
        }
    }

    /// <summary>
    /// Returns the election's Raft group, or null if the name is invalid, the election limit is reached, or the store
    /// is disposed.
    /// </summary>
    private Group? TryGetGroup(string election)
    {
        try
        {
            return GetGroup(election);
        }
        catch (Exception refused)
            when (refused is ArgumentException or StoreUnavailableException or ObjectDisposedException)
        {
            // The sender is authenticated, but it may run a different version, or a peer may be shutting down.
            return null;
        }
    }

    private async Task HandleRequestAsync(Connection connection, PeerMessage.Request request)
    {
        if (Interlocked.Increment(ref _activeRequests) > MaxConcurrentRequests)
        {
            Interlocked.Decrement(ref _activeRequests);
            return;
        }

        byte[]? response = null;
        try
        {
            using var timeout = new CancellationTokenSource(ResponseTimeout, _clock);
            response = await HandleRequestAsync(request, connection.Peer == Claim.Client, timeout.Token);
        }
        catch (Exception failure)
            when (failure is StoreUnavailableException or OperationCanceledException or ObjectDisposedException
                or ArgumentException)
        {
            // The requester receives an empty response.
        }
        finally
        {
            Interlocked.Decrement(ref _activeRequests);
        }

        connection.Send(new PeerMessage.Response(request.Number, response).ToBytes());
    }

    private async Task<byte[]?> HandleRequestAsync(
        PeerMessage.Request request, bool isFromClient, CancellationToken cancellationToken)
    {
        // A read-only client must not create Raft groups, which count toward this peer's election limit.
        if (isFromClient && !IsKnownElection(request.Election))
            return CreateEmptyResponse(request);
        var group = GetGroup(request.Election);
        switch (request.RequestKind)
        {
            case RequestKind.Members:
                var members = GetMembers(request.Election);
                if (!isFromClient)
                    members.TryMerge(request.Body);
                return members.ToBytes();
            case RequestKind.Lease:
                return (await group.GetLeaseAsync(cancellationToken)).ToBytes();
            case RequestKind.LocalRead when Bytes.TryRead(request.Body, LedgerQuery.Read) is { } query:
                return (await group.GetLocalReadAsync(query, cancellationToken)).ToBytes();
            case RequestKind.Read when Bytes.TryRead(request.Body, LedgerQuery.Read) is { } query:
                return (await group.ReadAsync(query, cancellationToken)).ToBytes();
            case RequestKind.Write when !isFromClient && ForwardedWrite.Parse(request.Body) is { } write:
                return (await group.WriteAsync(write.Term(request.Election), write.Command, cancellationToken))
                    .ToBytes();
            case RequestKind.MakeEligible
                when !isFromClient && Bytes.TryRead(request.Body, r => r.ReadString()) is { } peer:
                return (await group.MakeEligibleAsync(peer, cancellationToken)).ToBytes();
            default:
                return null;
        }
    }

    private bool IsKnownElection(string election) => _groups.ContainsKey(election) ||
        (ElectionOptionsValidator.IsName(election) &&
            Directory.Exists(Path.GetDirectoryName(_folder.GetLogPath(election))));

    private byte[]? CreateEmptyResponse(PeerMessage.Request request) => request.RequestKind switch
    {
        RequestKind.Members => new MemberTable(request.Election, _clock).ToBytes(),
        RequestKind.Lease => new LeaseView(0, null, TimeSpan.Zero, false).ToBytes(),
        RequestKind.LocalRead when Bytes.TryRead(request.Body, LedgerQuery.Read) is { } query =>
            new LocalRead(0, 0, _peers.Initial, query.Execute(new ElectionState())).ToBytes(),
        _ => null,
    };
}
