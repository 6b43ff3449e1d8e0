using AspireElection.Timing;

namespace AspireElection.Stores.Quorum;

/// <content>Membership operations and other requests that need responses from a majority.</content>
public sealed partial class QuorumStore
{
    /// <summary>How long to wait for a majority to respond.</summary>
    internal TimeSpan MajorityTimeout { get; set; } = TimeSpan.FromMilliseconds(700);

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(self);
        GetMembers(self.Election).RecordHeartbeat(self);
        return await ExchangeAsync(self.Election, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return await ExchangeAsync(election, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        // Fetch the other peers' member tables first, because only a known member can be marked as having left.
        await ExchangeAsync(election, cancellationToken);
        GetMembers(election).Leave(id);
        await ExchangeAsync(election, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<int> RemoveStaleAsync(
        string election, TimeSpan nodeTimeout, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        await ExchangeAsync(election, cancellationToken);
        var removed = GetMembers(election).RemoveStale(nodeTimeout);
        if (removed > 0)
            await ExchangeAsync(election, cancellationToken);
        return removed;
    }

    /// <summary>Exchanges member tables with the other peers. A majority must respond.</summary>
    private async Task<IReadOnlyList<Member>> ExchangeAsync(string election, CancellationToken cancellationToken)
    {
        var members = GetMembers(election);
        await QueryMajorityAsync(
            election,
            RequestKind.Members,
            members.ToBytes(),
            (_, response) => members.TryMerge(response),
            cancellationToken);
        return members.List();
    }

    /// <summary>
    /// Sends a request to all other peers and waits until a majority of the voters, including this peer, has responded.
    /// </summary>
    /// <param name="election">The election name.</param>
    /// <param name="kind">The request type.</param>
    /// <param name="body">The request payload.</param>
    /// <param name="accept">Processes a response; returns false if the response does not count.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="StoreUnavailableException">No majority is reachable.</exception>
    private async Task QueryMajorityAsync(
        string election,
        RequestKind kind,
        byte[] body,
        Func<string, byte[], bool> accept,
        CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var tally = new QuorumTally(_peers.Self, GetGroup(election).Eligible);
        if (!tally.IsMajority)
        {
            await _requests.SendToMajorityAsync(
                election, kind, body, MajorityTimeout, tally, accept, cancellationToken);
        }
        else
        {
            // This peer is the only voter, so it sends the request without waiting for responses.
            foreach (var peer in _peers.Others.Keys)
                _ = _requests.SendAsync(peer, election, kind, body, MajorityTimeout, cancellationToken).ContinueWith(
                    static t => _ = t.Exception,
                    CancellationToken.None,
                    TaskContinuationOptions.OnlyOnFaulted,
                    TaskScheduler.Default);
        }

        _reporter.ReportReachability(election, tally.Reached, tally.Voters.Count);
        if (!tally.IsMajority)
        {
            var isIsolated = IsIsolated();
            var state = isIsolated ? "isolated by a failover test" : "did not respond";
            throw new StoreUnavailableException(
                $"{tally.NoMajorityMessage} ({string.Join(", ", tally.Unresponsive)} {state})" +
                _connections.DescribeFailures(tally.Unresponsive),
                new TimeoutException())
            {
                IsInjected = isIsolated,
            };
        }
    }
}
