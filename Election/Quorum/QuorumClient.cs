using System.ComponentModel;
using System.Runtime.CompilerServices;
using AspireElection.Stores.Quorum.Replicated;
using AspireElection.Stores.Quorum.Transport;
using AspireElection.Stores.Quorum.Wire;
using AspireElection.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Stores.Quorum;

/// <summary>
/// Looks at the elections of a cluster without being a peer of it: a page for people. It has the cluster's key, asks a
/// majority, and can change nothing.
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

    /// <summary>Opens connections to all peers, now and again when they break.</summary>
    /// <param name="peers">As on every peer.</param>
    /// <param name="initialLeaders">As on every peer; empty for all.</param>
    /// <param name="clusterKey">As on every peer.</param>
    /// <param name="clock">Bounds every wait and tells the end of leases.</param>
    public QuorumClient(
        IReadOnlyDictionary<string, Uri> peers, IReadOnlyCollection<string> initialLeaders, string clusterKey, TimeProvider clock)
    {
        _peers = new PeerList(Claim.Client, peers, initialLeaders);
        _clock = clock;
        _requests = new PeerRequests(_peers, clock, (peer, content) => _connections!.Send(peer, content));
        _connections = new PeerConnections(
            _peers, new ClusterKey(clusterKey), clock, new QuorumReporter(NullLogger.Instance, clock), static () => false, Hear);
    }

    /// <summary>The seat as a majority knows it, and each change of it; looked at four times a second.</summary>
    /// <exception cref="StoreUnavailableException">There is no majority.</exception>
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
            // The same lease that runs on is no news; one that was renewed is.
            if (told is null || seat.Term != told.Term || seat.Released != told.Released || seat.Left > told.Left - Period / 2 ||
                seat.Left == TimeSpan.Zero != (told.Left == TimeSpan.Zero))
            {
                yield return seat.ToSighting(_clock);
            }

            told = seat;
            await Task.Delay(Period, _clock, cancellationToken);
        }
    }

    /// <summary>All members.</summary>
    /// <exception cref="StoreUnavailableException">There is no majority.</exception>
    public async Task<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var members = new MemberTable(election, _clock);
        await MajorityAsync(election, Question.Members, members.ToBytes(), (_, answer) => members.TryMerge(answer), cancellationToken);
        return members.List();
    }

    /// <summary>Everything in the ledger whose key starts with <paramref name="prefix"/>.</summary>
    /// <exception cref="StoreUnavailableException">There is no majority, or it cannot tell before somebody leads.</exception>
    public async Task<IReadOnlyDictionary<string, string>> ReadAsync(string election, string prefix, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return LedgerQuery.Values(await ReadAsync(election, new LedgerQuery(IsLog: false, prefix), cancellationToken))!;
    }

    /// <summary>A log's entries, oldest first.</summary>
    /// <exception cref="StoreUnavailableException">There is no majority, or it cannot tell before somebody leads.</exception>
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
        // Whoever leads answers; it has the others confirm that it does.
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

    /// <summary>Who may vote. Peers may have been made eligible since the start: the list only grows, so the longest that is told counts.</summary>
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
