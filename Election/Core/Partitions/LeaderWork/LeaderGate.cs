using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Partitions;

/// <summary>
/// Holds back one partitioned job or service on this node until its build's run-once jobs have had their turn, and
/// while the leader's build has work of the same name. <see cref="PartitionGate"/> is its counterpart on the leader.
/// </summary>
/// <param name="node">The candidate in the main election.</param>
/// <param name="work">What all work of the node shares.</param>
/// <param name="partitioned">The partitioned job or service.</param>
/// <param name="leaderWork">The leader's work in this build.</param>
internal sealed class LeaderGate(
    CandidateCore node, WorkContext work, WorkDefinition partitioned, IReadOnlyList<WorkDefinition> leaderWork)
{
    private volatile LeaderWait? _wait = LeaderWait.Unread;
    private long _waitingSince = work.Clock.GetTimestamp();
    private LeaderRecords? _records;
    private long _termSeenAt;
    private bool _hasPassedOnceJobs;
    private bool _wasOpen;

    /// <summary>Why the work must not start, or null. A test that has chosen no leader runs no leader work.</summary>
    public LeaderWait? Wait =>
        StoreCapabilities.Of(node.Context.Store).IsLeftLeaderless?.Invoke() == true ? null : _wait;

    /// <summary>For how long the reason has been the same, by the clock of the jobs.</summary>
    public TimeSpan WaitingFor => work.Clock.GetElapsedTime(Volatile.Read(ref _waitingSince));

    private ElectionContext Context => node.Context;

    /// <summary>Reads the leader's records if they may have changed the result. The node's loop calls it.</summary>
    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        var term = node.Leadership?.Token ?? node.Leader?.Term;
        if (NeedsRead(term))
            await ReadAsync(term, cancellationToken);

        var isOpen = Wait is null;
        if (isOpen && !_wasOpen)
            work.Commands.WakeSchedulers();

        _wasOpen = isOpen;
    }

    private bool NeedsRead(long? term)
    {
        if (_records is null || _wait is not null)
            return true;

        if (term is null || term <= _records.Catalog?.Term)
            return false;

        // A leader lists its work soon after its term has begun, unless the election has never had any.
        return term != _records.Term || _records.IsTermNew || _records.Catalog is not null;
    }

    private async Task ReadAsync(long? term, CancellationToken cancellationToken)
    {
        IReadOnlyDictionary<string, string> entries;
        try
        {
            entries = await Context.Store.ReadAsync(Context.Election, JobState.KeyPrefix, cancellationToken);
        }
        catch (StoreUnavailableException) when (_records is not null)
        {
            // The partitions have separate ledgers, and continue by the last result.
            return;
        }

        cancellationToken.ThrowIfCancellationRequested();
        if (term != _records?.Term)
            _termSeenAt = Context.Clock.GetTimestamp();

        var isTermNew = Context.Clock.GetElapsedTime(_termSeenAt) < Context.Times.RetryPeriod;
        _records = new(entries, term, isTermNew);
        work.Commands.SetOtherKind(
            partitioned, OtherKind.Of(partitioned, [RecordReader.Read(entries, partitioned.Name).State]));
        var wait = FindWait(_records);
        if (wait != _wait)
            Volatile.Write(ref _waitingSince, work.Clock.GetTimestamp());

        _wait = wait;
    }

    /// <summary>As on the leader, work that has started does not stop for a later attempt of a run-once job.</summary>
    private LeaderWait? FindWait(LeaderRecords records)
    {
        if (records.Catalog?.Jobs.ContainsKey(partitioned.Name) == true)
            return LeaderWait.OtherKind;

        if (_hasPassedOnceJobs)
            return null;

        var wait = LeaderWait.ForOnceJobs(leaderWork, records, work.Commands, work.Clock.GetUtcNow());
        _hasPassedOnceJobs = wait is null;
        return wait;
    }
}
