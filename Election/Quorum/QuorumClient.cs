using System.ComponentModel;
using System.Runtime.CompilerServices;
using AspireElection.Stores.Quorum.Replicated;
using AspireElection.Stores.Quorum.Transport;
using AspireElection.Stores.Quorum.Wire;
using AspireElection.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Stores.Quorum;

/// <summary>
/// A read-only client that queries a cluster's elections without being a peer, for example for a status page. It
/// authenticates with the cluster key and reads from a majority.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class QuorumClient : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(250);

    private readonly PeerList _peers;
    private readonly TimeProvider _clock;
    private readonly PeerConnections _connections;
    private readonly PeerRequests _requests;

    /// <summary>Connects to all peers, and reconnects when a connection fails.</summary>
    /// <param name="peers">The peer ids and addresses, as configured on every peer.</param>
    /// <param name="initialLeaders">The initial voters, as configured on every peer; empty means all peers.</param>
    /// <param name="clusterKey">The secret shared by all peers.</param>
    /// <param name="clock">The clock used for timeouts and lease expiry.</param>
    public QuorumClient(
        IReadOnlyDictionary<string, Uri> peers, IReadOnlyCollection<string> initialLeaders, string clusterKey, TimeProvider clock)
    {
        _peers = new PeerList(Claim.Client, peers, initialLeaders);
        _clock = clock;
        _requests = new PeerRequests(_peers, clock, (peer, content) => _connections!.Send(peer, content));
        _connections = new PeerConnections(
            _peers, new ClusterKey(clusterKey), clock, new QuorumReporter(NullLogger.Instance, clock), static () => false, Hear);
    }

    /// <summary>Yields the lease as known to a majority, and then each change. Polls four times per second.</summary>
    /// <exception cref="StoreUnavailableException">No majority is reachable.</exception>
    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        CallerContext.Leave(ObservePeersAsync(election, cancellationToken));

    private async IAsyncEnumerable<Sighting> ObservePeersAsync(string election, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        SeatView? told = null;
        while (true)
        {
            var seat = new SeatView(0, null, TimeSpan.Zero, false);
            await MajorityAsync(election, Question.Seat, [], (_, answer) =>
            {
                if (SeatView.Parse(answer) is not { } other)
                    return false;
                seat = seat.Newer(other);
                return true;
            }, cancellationToken);
            // Report a renewal, but not a lease that is merely running down.
            if (told is null || seat.Term != told.Term || seat.Released != told.Released || seat.Left > told.Left - Period / 2 ||
                seat.Left == TimeSpan.Zero != (told.Left == TimeSpan.Zero))
            {
                yield return seat.ToSighting(_clock);
            }

            told = seat;
            await Task.Delay(Period, _clock, cancellationToken);
        }
    }

    /// <summary>Lists all members of the election.</summary>
    /// <exception cref="StoreUnavailableException">No majority is reachable.</exception>
    public async Task<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var members = new MemberTable(election, _clock);
        await MajorityAsync(election, Question.Members, members.ToBytes(), (_, answer) => members.TryMerge(answer), cancellationToken);
        return members.List();
    }

    /// <summary>Reads all ledger values whose keys start with <paramref name="prefix"/>.</summary>
    /// <exception cref="StoreUnavailableException">
    /// No majority is reachable, or the result cannot be determined until a leader is elected.
    /// </exception>
    public async Task<IReadOnlyDictionary<string, string>> ReadAsync(string election, string prefix, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return LedgerQuery.Values(await ReadAsync(election, new LedgerQuery(IsLog: false, prefix), cancellationToken))!;
    }

    /// <summary>Reads the entries of a ledger log, oldest first.</summary>
    /// <exception cref="StoreUnavailableException">
    /// No majority is reachable, or the result cannot be determined until a leader is elected.
    /// </exception>
    public async Task<IReadOnlyList<string>> ReadLogAsync(string election, string log, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return LedgerQuery.Log(await ReadAsync(election, new LedgerQuery(IsLog: true, log), cancellationToken))!;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        return _connections.DisposeAsync();
    }

    private async Task<byte[]> ReadAsync(string election, LedgerQuery query, CancellationToken cancellationToken)
    {
        var body = Bytes.Write(query.Write);
        byte[]? result = null;
        // Only the leader returns a result, after a majority has confirmed its leadership.
        await _requests.AskAllAsync(election, Question.Read, body, Limit, (_, answer) =>
            (result = LedgerAnswer.Parse(answer)?.Result) is not null, cancellationToken);
        if (result is not null)
            return result;
        var known = new Dictionary<string, PeerKnowledge>(StringComparer.Ordinal);
        await MajorityAsync(election, Question.Knowledge, body, (peer, answer) => PeerKnowledge.Parse(answer) is { } told && known.TryAdd(peer, told), cancellationToken);
        return PeerKnowledge.Certain(known) ?? throw new StoreUnavailableException(PeerKnowledge.Uncertain);
    }

    private async Task MajorityAsync(
        string election, Question question, byte[] body, Func<string, byte[], bool> take, CancellationToken cancellationToken)
    {
        var count = new Headcount(_peers.Self, await VotersAsync(election, cancellationToken));
        await _requests.AskMajorityAsync(election, question, body, Limit, count, take, cancellationToken);
        if (!count.IsMajority)
            throw NoMajority(count);
    }

    /// <summary>
    /// Returns the current voters. Peers may have been promoted since startup; voters are never removed, so the longest
    /// reported list wins.
    /// </summary>
    private async Task<IReadOnlyCollection<string>> VotersAsync(string election, CancellationToken cancellationToken)
    {
        if (_peers.Initial.Count == _peers.All.Count)
            return _peers.All;
        var count = new Headcount(_peers.Self, _peers.Initial);
        var nothing = Bytes.Write(new LedgerQuery(IsLog: true, string.Empty).Write);
        await _requests.AskMajorityAsync(election, Question.Knowledge, nothing, Limit, count, (_, answer) =>
        {
            if (PeerKnowledge.Parse(answer) is not { } told)
                return false;
            if (told.Eligible.Count > count.Voters.Count)
                count.Voters = told.Eligible;
            return true;
        }, cancellationToken);
        return count.IsMajority ? count.Voters : throw NoMajority(count);
    }

    private StoreUnavailableException NoMajority(Headcount count) =>
        new(count.NoMajority + _connections.DescribeFailures(count.Silent));

    private void Hear(Connection connection, ReadOnlyMemory<byte> content)
    {
        if (PeerMessage.Parse(content, connection.Peer, _peers.Self) is PeerMessage.Answered answered)
            _requests.Hear(connection.Peer, answered);
    }
}
