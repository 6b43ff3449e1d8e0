using AspireElection.Timing;

namespace AspireElection.Stores.Quorum;

/// <content>What a majority has to answer: who the members are, and who holds the seat.</content>
public sealed partial class QuorumStore
{
    /// <summary>How long a majority may take to answer.</summary>
    private static readonly TimeSpan MajorityLimit = TimeSpan.FromMilliseconds(700);

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(self);
        MembersOf(self.Election).Beat(self);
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
        // What others know of it is asked first: only a row can be marked.
        await ExchangeAsync(election, cancellationToken);
        MembersOf(election).Leave(id);
        await ExchangeAsync(election, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<int> RemoveStaleAsync(string election, TimeSpan nodeTimeout, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        await ExchangeAsync(election, cancellationToken);
        var removed = MembersOf(election).RemoveStale(nodeTimeout);
        if (removed > 0)
            await ExchangeAsync(election, cancellationToken);
        return removed;
    }

    /// <summary>Every peer tells what it knows and is told what this one does; a majority has to.</summary>
    private async Task<IReadOnlyList<Member>> ExchangeAsync(string election, CancellationToken cancellationToken)
    {
        var members = MembersOf(election);
        await AskMajorityAsync(election, Question.Members, members.ToBytes(), (_, answer) => members.TryMerge(answer), cancellationToken);
        return members.List();
    }

    /// <summary>Asks all others until a majority of those that may vote has answered, this one included.</summary>
    /// <param name="election">Of which election.</param>
    /// <param name="question">What.</param>
    /// <param name="body">With what.</param>
    /// <param name="take">Takes an answer; false for one that says nothing.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    /// <exception cref="StoreUnavailableException">There is no majority.</exception>
    private async Task AskMajorityAsync(
        string election, Question question, byte[] body, Func<string, byte[], bool> take, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var count = new Headcount(_peers.Self, Of(election).Eligible);
        if (!count.IsMajority)
        {
            await _requests.AskMajorityAsync(election, question, body, MajorityLimit, count, take, cancellationToken);
        }
        else
        {
            // Alone eligible: the others are told, and nobody waits for them.
            foreach (var peer in _peers.Others.Keys)
                _ = _requests.AskAsync(peer, election, question, body, MajorityLimit, cancellationToken).ContinueWith(
                    static t => _ = t.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        }

        _reporter.Majority(election, count.Reached, count.Voters.Count);
        if (!count.IsMajority)
        {
            var state = IsCut() ? "are cut off by a drill" : "did not answer";
            throw new StoreUnavailableException(
                $"{count.NoMajority} ({string.Join(", ", count.Silent)} {state})" +
                _connections.DescribeFailures(count.Silent));
        }
    }
}
