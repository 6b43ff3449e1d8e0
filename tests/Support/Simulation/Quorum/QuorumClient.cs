using System.Runtime.CompilerServices;
using AspireElection.Stores.Quorum.StateMachine;
using AspireElection.Stores.Quorum.Transport;
using AspireElection.Stores.Quorum.Wire;
using AspireElection.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Stores.Quorum;

/// <summary>
/// A read-only client that queries a cluster's elections without being a peer, so that a test can observe them. It
/// authenticates with the cluster key and reads from a majority.
/// </summary>
internal sealed class QuorumClient : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly PeerList _peers;
    private readonly TimeProvider _clock;
    private readonly PeerConnections _connections;
    private readonly PeerRequests _requests;

    static QuorumClient() => QuorumStore.DeclareCapabilities();

    /// <summary>Connects to all peers, and reconnects when a connection fails.</summary>
    /// <param name="peers">The peer ids and addresses, as configured on every peer.</param>
    /// <param name="initialLeaders">The initial voters, as configured on every peer; empty means all peers.</param>
    /// <param name="clusterKey">The secret shared by all peers.</param>
    /// <param name="clock">The clock used for timeouts and lease expiry.</param>
    public QuorumClient(
        IReadOnlyDictionary<string, Uri> peers,
        IReadOnlyCollection<string> initialLeaders,
        string clusterKey,
        TimeProvider clock)
    {
        _peers = new PeerList(Claim.Client, peers, initialLeaders);
        _clock = clock;
        _requests = new PeerRequests(_peers, clock, (peer, content) => _connections!.Send(peer, content));
        _connections = new PeerConnections(
            _peers,
            new ClusterKey(clusterKey),
            clock,
            new QuorumReporter(NullLogger.Instance, clock),
            static () => false,
            OnMessage);
    }

    /// <summary>How long to wait for the peers to respond.</summary>
    internal TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Yields the lease as known to a majority, and then each change. Polls four times per second.</summary>
    /// <exception cref="StoreUnavailableException">No majority is reachable.</exception>
    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        CallerContext.Leave(ObservePeersAsync(election, cancellationToken));

    private async IAsyncEnumerable<Sighting> ObservePeersAsync(
        string election, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        LeaseView? previous = null;
        while (true)
        {
            var view = new LeaseView(0, null, TimeSpan.Zero, false);
            await QueryMajorityAsync(election, RequestKind.Lease, [], (_, response) =>
            {
                if (LeaseView.Parse(response) is not { } other)
                    return false;
                view = view.Newer(other);
                return true;
            }, cancellationToken);
            // Report a renewal, but not a lease whose remaining time is merely decreasing.
            if (previous is null || view.Term != previous.Term || view.Released != previous.Released ||
                view.Remaining > previous.Remaining - PollInterval / 2 ||
                view.Remaining == TimeSpan.Zero != (previous.Remaining == TimeSpan.Zero))
            {
                yield return view.ToSighting(_clock);
            }

            previous = view;
            await Task.Delay(PollInterval, _clock, cancellationToken);
        }
    }

    /// <summary>Lists all members of the election.</summary>
    /// <exception cref="StoreUnavailableException">No majority is reachable.</exception>
    public async Task<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var members = new MemberTable(election, _clock);
        await QueryMajorityAsync(
            election,
            RequestKind.Members,
            members.ToBytes(),
            (_, response) => members.TryMerge(response),
            cancellationToken);
        return members.List();
    }

    /// <summary>Reads all ledger values whose keys start with <paramref name="prefix"/>.</summary>
    /// <exception cref="StoreUnavailableException">
    /// No majority is reachable, or the result cannot be determined until a leader is elected.
    /// </exception>
    public async Task<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return LedgerQuery.ParseValues(
            await ReadAsync(election, new LedgerQuery(IsLog: false, prefix), cancellationToken))!;
    }

    /// <summary>Reads the entries of a ledger log, oldest first.</summary>
    /// <exception cref="StoreUnavailableException">
    /// No majority is reachable, or the result cannot be determined until a leader is elected.
    /// </exception>
    public async Task<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return LedgerQuery.ParseLog(await ReadAsync(election, new LedgerQuery(IsLog: true, log), cancellationToken))!;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        return _connections.DisposeAsync();
    }

    /// <summary>Just after a release, the peers may not have learned yet that its last entry is committed.</summary>
    private async Task<byte[]> ReadAsync(string election, LedgerQuery query, CancellationToken cancellationToken)
    {
        var body = Bytes.Write(query.Write);
        var deadline = _clock.After(RequestTimeout);
        while (true)
        {
            if (await TryReadAsync(election, body, cancellationToken) is { } result)
                return result;

            if (_clock.GetTimestamp() >= deadline)
                throw new StoreUnavailableException(LocalRead.UndeterminedMessage);

            await Task.Delay(PollInterval, _clock, cancellationToken);
        }
    }

    /// <summary>Returns null if there is no leader, and no peer knows whether the last write is committed.</summary>
    private async Task<byte[]?> TryReadAsync(string election, byte[] body, CancellationToken cancellationToken)
    {
        byte[]? result = null;
        // Only the leader returns a result, after a majority has confirmed its leadership.
        await _requests.BroadcastAsync(election, RequestKind.Read, body, RequestTimeout, (_, response) =>
            (result = LedgerResponse.Parse(response)?.Result) is not null, cancellationToken);
        if (result is not null)
            return result;
        var known = new Dictionary<string, LocalRead>(StringComparer.Ordinal);
        await QueryMajorityAsync(
            election,
            RequestKind.LocalRead,
            body,
            (peer, response) => LocalRead.Parse(response) is { } reported && known.TryAdd(peer, reported),
            cancellationToken);
        return LocalRead.Resolve(known);
    }

    private async Task QueryMajorityAsync(
        string election,
        RequestKind kind,
        byte[] body,
        Func<string, byte[], bool> accept,
        CancellationToken cancellationToken)
    {
        var tally = new QuorumTally(_peers.Self, await GetVotersAsync(election, cancellationToken));
        await _requests.SendToMajorityAsync(election, kind, body, RequestTimeout, tally, accept, cancellationToken);
        if (!tally.IsMajority)
            throw CreateNoMajorityError(tally);
    }

    /// <summary>
    /// Returns the current voters. Peers may have been promoted since startup; voters are never removed, so the longest
    /// reported list wins.
    /// </summary>
    private async Task<IReadOnlyCollection<string>> GetVotersAsync(string election, CancellationToken cancellationToken)
    {
        if (_peers.Initial.Count == _peers.All.Count)
            return _peers.All;
        var tally = new QuorumTally(_peers.Self, _peers.Initial);
        var emptyQuery = Bytes.Write(new LedgerQuery(IsLog: true, string.Empty).Write);
        await _requests.SendToMajorityAsync(
            election,
            RequestKind.LocalRead,
            emptyQuery,
            RequestTimeout,
            tally,
            (_, response) =>
            {
                if (LocalRead.Parse(response) is not { } reported)
                    return false;
                if (reported.Eligible.Count > tally.Voters.Count)
                    tally.Voters = reported.Eligible;
                return true;
            },
            cancellationToken);
        return tally.IsMajority ? tally.Voters : throw CreateNoMajorityError(tally);
    }

    private StoreUnavailableException CreateNoMajorityError(QuorumTally tally) =>
        new(tally.NoMajorityMessage + _connections.DescribeFailures(tally.Unresponsive));

    private void OnMessage(Connection connection, ReadOnlyMemory<byte> content)
    {
        if (PeerMessage.Parse(content, connection.Peer, _peers.Self) is PeerMessage.Response response)
            _requests.OnResponse(connection.Peer, response);
    }
}
