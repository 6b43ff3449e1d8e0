using AspireElection.Stores.Quorum.StateMachine;
using AspireElection.Stores.Quorum.Wire;
using AspireElection.Timing;

namespace AspireElection.Stores.Quorum;

/// <content>The ledger: writes through the leader, and reads confirmed by a majority.</content>
public sealed partial class QuorumStore
{
    private const int MaxKeyLength = 1024;
    private const int MaxValueLength = 256 * 1024;

    /// <summary>
    /// How long one ledger call keeps trying to reach a leader, or a majority that can determine the result.
    /// </summary>
    private static readonly TimeSpan LedgerTimeout = RequestTimeout.Max;

    private static readonly TimeSpan LeaderRequestTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The timeout of a forwarded write. It is longer than for other requests because a write that times out must not
    /// be retried.
    /// </summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LedgerRetryDelay = TimeSpan.FromMilliseconds(20);

    private readonly WriteQueue _writes = new();

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(prefix);
        return LedgerQuery.ParseValues(
            await ReadAsync(election, new LedgerQuery(IsLog: false, prefix), cancellationToken))!;
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(log);
        return LedgerQuery.ParseLog(await ReadAsync(election, new LedgerQuery(IsLog: true, log), cancellationToken))!;
    }

    /// <inheritdoc/>
    public ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(term);
        return new(_writes.RunAsync(
            $"{term.Election}/{key}",
            () => WriteAsync(term, new LedgerCommand(key, value, null), cancellationToken),
            cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask DeleteAsync(Term term, string key, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(term);
        return new(_writes.RunAsync(
            $"{term.Election}/{key}",
            () => WriteAsync(term, LedgerCommand.Delete(key), cancellationToken),
            cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(keep);
        return WriteAsync(term, new LedgerCommand(log, entry, keep), cancellationToken);
    }

    private async ValueTask WriteAsync(Term term, LedgerCommand command, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(term);
        if (command.Key.Length > MaxKeyLength || command.Text.Length > MaxValueLength)
            throw new ArgumentException(
                $"The ledger accepts keys of up to {MaxKeyLength} and values of up to {MaxValueLength} characters.",
                nameof(command));
        var rejection = await CallLeaderAsync(
            term.Election,
            RequestKind.Write,
            new ForwardedWrite(term.Candidate, term.Token, command).ToBytes(),
            group => group.WriteAsync(term, command, cancellationToken),
            response =>
                response.Outcome is LedgerOutcome.Done or LedgerOutcome.Stale or LedgerOutcome.Full
                    or LedgerOutcome.Unknown,
            cancellationToken,
            createStaleError: () => new StaleTermException(term));
        if (rejection is not null)
            throw new StoreUnavailableException(
                "quorum: the write was rejected because there is no leader or too many writes are pending");
    }

    /// <summary>
    /// Runs a request on the leader, retrying until the response is final. Returns null on success, or the last
    /// response on timeout.
    /// </summary>
    private async Task<LedgerResponse?> CallLeaderAsync(
        string election,
        RequestKind kind,
        byte[] body,
        Func<Group, Task<LedgerResponse>> callLocal,
        Func<LedgerResponse, bool> isFinal,
        CancellationToken cancellationToken,
        Func<Exception>? createStaleError = null)
    {
        var deadline = _clock.After(LedgerTimeout);
        while (true)
        {
            var response = await callLocal(GetGroup(election));
            if (response is { Outcome: LedgerOutcome.Redirect, Leader: { } leader })
            {
                var isWrite = kind == RequestKind.Write;
                var reply = await _requests.SendAsync(
                    leader, election, kind, body, isWrite ? WriteTimeout : LeaderRequestTimeout, cancellationToken);
                // Without a response the outcome of a write is unknown, and a retry could apply it twice.
                response = (reply is null ? null : LedgerResponse.Parse(reply))
                    ?? (isWrite ? LedgerResponse.Unknown : response);
            }

            if (isFinal(response))
            {
                return response.Outcome switch
                {
                    LedgerOutcome.Stale when createStaleError is not null => throw createStaleError(),
                    LedgerOutcome.Full => throw new StoreUnavailableException(
                        $"quorum: the ledger of election '{election}' is full ({ElectionState.MaxLedgerSize} " +
                        $"characters). {LedgerQuota.Advice}")
                    {
                        IsLedgerFull = true,
                    },
                    LedgerOutcome.Unknown => throw new StoreUnavailableException(
                        "quorum: the leader did not confirm the write, or its term ended first; " +
                        "the write may or may not have been applied, so read before retrying"),
                    _ => null,
                };
            }

            if (_clock.GetTimestamp() >= deadline)
                return response;
            await Task.Delay(LedgerRetryDelay, _clock, cancellationToken);
        }
    }

    private async Task<byte[]> ReadAsync(string election, LedgerQuery query, CancellationToken cancellationToken)
    {
        var deadline = _clock.After(LedgerTimeout);
        while (true)
        {
            var response = await ReadLocalAsync(election, query, cancellationToken);
            if (response is { Outcome: LedgerOutcome.Redirect, Leader: { } leader } &&
                await _requests.SendAsync(
                    leader,
                    election,
                    RequestKind.Read,
                    Bytes.Write(query.Write),
                    LeaderRequestTimeout,
                    cancellationToken) is { } reply)
            {
                response = LedgerResponse.Parse(reply) ?? response;
            }

            if ((response.Result ?? await ReadWithoutLeaderAsync(election, query, cancellationToken)) is { } result)
                return result;
            if (_clock.GetTimestamp() >= deadline)
                throw new StoreUnavailableException(LocalRead.UndeterminedMessage);
            await Task.Delay(LedgerRetryDelay, _clock, cancellationToken);
        }
    }

    /// <summary>
    /// Reads the ledger from this peer's Raft group with a timeout, because a leader without a majority would not
    /// respond until its lease expires.
    /// </summary>
    private async Task<LedgerResponse> ReadLocalAsync(
        string election, LedgerQuery query, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(LedgerTimeout, _clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await GetGroup(election).ReadAsync(query, linked.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new StoreUnavailableException(
                "quorum: this peer is the leader, but no majority confirmed it within " +
                $"{LedgerTimeout.TotalSeconds:0} s");
        }
    }

    /// <summary>
    /// Reads from a majority of the peers while there is no leader. See <see cref="LocalRead.Resolve"/>.
    /// </summary>
    /// <exception cref="StoreUnavailableException">No majority is reachable.</exception>
    private async Task<byte[]?> ReadWithoutLeaderAsync(
        string election, LedgerQuery query, CancellationToken cancellationToken)
    {
        var known = new Dictionary<string, LocalRead>(StringComparer.Ordinal)
        {
            [_peers.Self] = await GetGroup(election).GetLocalReadAsync(query, cancellationToken),
        };
        await QueryMajorityAsync(
            election,
            RequestKind.LocalRead,
            Bytes.Write(query.Write),
            (peer, response) => LocalRead.Parse(response) is { } reported && known.TryAdd(peer, reported),
            cancellationToken);
        return LocalRead.Resolve(known);
    }
}
