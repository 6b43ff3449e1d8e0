using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.Replicated;
using AspireElection.Stores.Quorum.Wire;
using AspireElection.Timing;

namespace AspireElection.Stores.Quorum;

/// <content>The ledger: writes through the leader, and reads confirmed by a majority.</content>
public sealed partial class QuorumStore
{
    private const int LongestKey = 1024;
    private const int LongestText = 256 * 1024;

    /// <summary>
    /// How long one call keeps trying to reach a leader, or a majority that can determine the result.
    /// </summary>
    private static readonly TimeSpan LedgerLimit = RequestBound.Longest;

    private static readonly TimeSpan LeaderLimit = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The timeout of a forwarded write. It is longer than for other requests because a write that times out must not
    /// be retried.
    /// </summary>
    private static readonly TimeSpan WriteLimit = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LedgerPause = TimeSpan.FromMilliseconds(20);

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(prefix);
        return LedgerQuery.Values(await ReadAsync(election, new LedgerQuery(IsLog: false, prefix), cancellationToken))!;
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<string>> ReadLogAsync(string election, string log, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(log);
        return LedgerQuery.Log(await ReadAsync(election, new LedgerQuery(IsLog: true, log), cancellationToken))!;
    }

    /// <inheritdoc/>
    public ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return WriteAsync(term, new LedgerCommand(key, value, null), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(keep);
        return WriteAsync(term, new LedgerCommand(log, entry, keep), cancellationToken);
    }

    /// <summary>
    /// Promotes a peer from the peer list to voter, so that it may campaign and vote. Completes once a majority has
    /// stored the change. The leader applies one change at a time; this method may be called on any peer.
    /// </summary>
    /// <exception cref="ArgumentException">The peer is not in the peer list.</exception>
    /// <exception cref="StoreUnavailableException">
    /// There is no leader, or the peer is unresponsive or too far behind.
    /// </exception>
    public async Task MakeEligibleAsync(string election, string peer, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        if (!_peers.All.Contains(peer))
            throw new ArgumentException($"'{peer}' is not a known peer; the peers are {string.Join(", ", _peers.All)}", nameof(peer));
        var why = await AskLeaderAsync(
            election,
            Question.MakeEligible,
            Bytes.Write(w => w.Write(peer)),
            group => group.MakeEligibleAsync(peer, cancellationToken),
            answer => answer.Outcome == LedgerOutcome.Done || answer.Why == Refusal.AlreadyEligible,
            cancellationToken);
        if (why is not null)
        {
            throw new StoreUnavailableException($"quorum: {peer} was not made eligible: " + (why.Why switch
            {
                Refusal.Behind => "it is not responding to the leader or has not caught up yet",
                Refusal.ChangePending => "the previous membership change is not committed yet",
                _ => "there is no leader; retry after one is elected",
            }));
        }
    }

    private async ValueTask WriteAsync(Term term, LedgerCommand command, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(term);
        if (command.Key.Length > LongestKey || command.Text.Length > LongestText)
            throw new ArgumentException($"The ledger accepts keys of up to {LongestKey} and values of up to {LongestText} characters.", nameof(command));
        var why = await AskLeaderAsync(
            term.Election,
            Question.Write,
            new ForwardedWrite(term.Candidate, term.Token, command).ToBytes(),
            group => group.WriteAsync(term, command, cancellationToken),
            answer => answer.Outcome is LedgerOutcome.Done or LedgerOutcome.Stale or LedgerOutcome.Full or LedgerOutcome.Unknown,
            cancellationToken,
            stale: () => new StaleTermException(term));
        if (why is not null)
            throw new StoreUnavailableException("quorum: the write was rejected because there is no leader or too many writes are pending");
    }

    /// <summary>
    /// Runs a request on the leader, retrying until the response is final. Returns null on success, or the last
    /// response on timeout.
    /// </summary>
    private async Task<LedgerAnswer?> AskLeaderAsync(
        string election,
        Question question,
        byte[] body,
        Func<Group, Task<LedgerAnswer>> here,
        Func<LedgerAnswer, bool> isLast,
        CancellationToken cancellationToken,
        Func<Exception>? stale = null)
    {
        var end = _clock.After(LedgerLimit);
        while (true)
        {
            var answer = await here(Of(election));
            if (answer is { Outcome: LedgerOutcome.Elsewhere, Leader: { } leader })
            {
                var isWrite = question == Question.Write;
                var said = await _requests.AskAsync(leader, election, question, body, isWrite ? WriteLimit : LeaderLimit, cancellationToken);
                // Without a response the outcome of a write is unknown, and a retry could apply it twice.
                answer = (said is null ? null : LedgerAnswer.Parse(said)) ?? (isWrite ? LedgerAnswer.Unknown : answer);
            }

            if (isLast(answer))
            {
                return answer.Outcome switch
                {
                    LedgerOutcome.Stale when stale is not null => throw stale(),
                    LedgerOutcome.Full => throw new StoreUnavailableException(
                        $"quorum: the ledger of election '{election}' is full ({ElectionState.LargestLedger} characters); store less data"),
                    LedgerOutcome.Unknown => throw new StoreUnavailableException(
                        "quorum: the leader did not confirm the write, or its term ended first; the write may or may not have been applied, so read before retrying"),
                    _ => null,
                };
            }

            if (_clock.GetTimestamp() >= end)
                return answer;
            await Task.Delay(LedgerPause, _clock, cancellationToken);
        }
    }

    private async Task<byte[]> ReadAsync(string election, LedgerQuery query, CancellationToken cancellationToken)
    {
        var end = _clock.After(LedgerLimit);
        while (true)
        {
            var answer = await ReadHereAsync(election, query, cancellationToken);
            if (answer is { Outcome: LedgerOutcome.Elsewhere, Leader: { } leader } &&
                await _requests.AskAsync(leader, election, Question.Read, Bytes.Write(query.Write), LeaderLimit, cancellationToken) is { } said)
            {
                answer = LedgerAnswer.Parse(said) ?? answer;
            }

            if ((answer.Result ?? await ReadWithoutLeaderAsync(election, query, cancellationToken)) is { } result)
                return result;
            if (_clock.GetTimestamp() >= end)
                throw new StoreUnavailableException(PeerKnowledge.Uncertain);
            await Task.Delay(LedgerPause, _clock, cancellationToken);
        }
    }

    /// <summary>
    /// Reads from the local group with a timeout, because a leader without a majority would not respond until its lease
    /// expires.
    /// </summary>
    private async Task<LedgerAnswer> ReadHereAsync(string election, LedgerQuery query, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(LedgerLimit, _clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            return await Of(election).ReadAsync(query, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new StoreUnavailableException($"quorum: this peer is the leader, but no majority confirmed it within {LedgerLimit.TotalSeconds:0} s");
        }
    }

    /// <summary>
    /// Reads from a majority of the peers while there is no leader. See <see cref="PeerKnowledge.Certain"/>.
    /// </summary>
    /// <exception cref="StoreUnavailableException">No majority is reachable.</exception>
    private async Task<byte[]?> ReadWithoutLeaderAsync(string election, LedgerQuery query, CancellationToken cancellationToken)
    {
        var known = new Dictionary<string, PeerKnowledge>(StringComparer.Ordinal)
        {
            [_peers.Self] = await Of(election).KnowledgeAsync(query, cancellationToken),
        };
        await AskMajorityAsync(election, Question.Knowledge, Bytes.Write(query.Write), (peer, answer) => PeerKnowledge.Parse(answer) is { } told && known.TryAdd(peer, told), cancellationToken);
        return PeerKnowledge.Certain(known);
    }
}
