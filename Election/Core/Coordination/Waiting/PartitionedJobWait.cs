using AspireElection.Partitions;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Waits until each partition of a job, or each requested one, has succeeded or was skipped.</summary>
internal sealed class PartitionedJobWait(Candidate node, PartitionDefinition job, AwaitedRequests requests)
{
    /// <summary>A poll reads further partitions only if all of these have finished, which bounds its cost.</summary>
    private const int BatchSize = 16;

    private readonly WaitLog _log = new(job.Name, node.Election, node.Context.Clock, node.Context.Logger);
    private readonly PartitionRecords _records = new(node.Store, node.Election, job.Name, node.Context.Clock);
    private readonly Dictionary<string, ObservedJob> _lastObserved = [];

    /// <summary>The unfinished partitions whose owner's build has another version, with that version.</summary>
    private readonly Dictionary<string, string> _otherVersions = [];
    private Queue<string>? _pending;
    private string? _keyError;
    private string? _advice;
    private long _listAgainAt = long.MinValue;

    private ElectionContext Context => node.Context;

    private bool IsLedByTest => StoreCapabilities.Of(node.Store).IsLedByTest;

    /// <summary>This build's version of a run-once job, or null for another schedule.</summary>
    private string? Version => job.Work.Schedule!.Version;

    private string Subject => $"job '{job.Name}' of election '{node.Election}'";

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var intervals = new PollIntervals(Context.Times.RetryPeriod);
        while (await FindObstacleAsync(cancellationToken) is { } reason)
        {
            _log.Report(reason, _advice);
            await Task.Delay(intervals.Next(), Context.Clock, cancellationToken);
        }
    }

    /// <summary>Returns the reason for waiting, or null if there is none.</summary>
    private async Task<string?> FindObstacleAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (await UpdateKeysAsync(cancellationToken) is { } keyError)
                return $"its key source failed: {keyError}";

            var commands = await JobCommands.ReadOrNoneAsync(node.Store, node.Election, cancellationToken);
            if (await FindUnfinishedAsync(_pending!, commands, cancellationToken) is not { } reason)
                return null;

            // Other nodes take the share of one on which the job is disabled.
            if (job.Work.Override.IsDisabled && commands.DisablingOf(job.Name) is { IsPaused: true })
                throw new InvalidOperationException(
                    $"The {Subject} is disabled by configuration, so the wait for it would never end.");

            return reason;
        }
        catch (StoreUnavailableException unavailable)
        {
            return $"the store is unavailable: {unavailable.Message}";
        }
    }

    /// <summary>Lists the keys, and later drops removed ones. Returns the error if no call has succeeded.</summary>
    private async Task<string?> UpdateKeysAsync(CancellationToken cancellationToken)
    {
        if (Context.Clock.GetTimestamp() < _listAgainAt)
            return _pending is null ? _keyError : null;

        try
        {
            var keys = await ListKeysAsync(cancellationToken);
            _pending = new(_pending?.Intersect(keys) ?? keys.Where(requests.Covers));
        }
        catch (InvalidOperationException failure) when (!IsLedByTest)
        {
            _keyError = UntrustedText.Line(failure.GetBaseException().Message);
        }

        _listAgainAt = Context.Clock.After(Context.Times.LeaseDuration);
        return _pending is null ? _keyError : null;
    }

    private async Task<IEnumerable<string>> ListKeysAsync(CancellationToken cancellationToken)
    {
        if (!IsLedByTest)
            return await node.Work.Operator.Jobs.ListDueKeysAsync(job.Name, cancellationToken);

        // Only the partitions that a test has assigned ever run.
        var map = await new PartitionReader(node.Store, node.Election, job.Name, Context.Clock)
            .ReadAsync(JobCommands.None, cancellationToken);
        var assigned = map.Partitions.Where(each => each.Status != PartitionStatus.Unassigned).ToList();
        if (assigned.Count == 0)
            throw new InvalidOperationException(
                $"No partition of the {Subject} can run, because the test has assigned none. " +
                "Call AssignPartitionAsync first.");

        return assigned.Select(each => each.Key);
    }

    /// <summary>Removes the partitions that have finished, and describes one that has not, or returns null.</summary>
    private async Task<string?> FindUnfinishedAsync(
        Queue<string> pending, JobCommands commands, CancellationToken cancellationToken)
    {
        var commandsFor = commands.For(job.Name);
        string? reason = null;
        while (pending.Count > 0 && reason is null)
        {
            var keys = pending.Take(BatchSize).ToList();
            var records = await Task.WhenAll(
                keys.Select(key => _records.ReadRecordAsync(key, hasFixedCount: job.Count > 0, cancellationToken)));
            foreach (var (key, record) in keys.Zip(records))
            {
                pending.Dequeue();
                _otherVersions.Remove(key);
                if (HasFinished(key, new(record, commandsFor(key)), hasCommands: commands != JobCommands.None))
                    continue;

                // The next poll begins with other partitions, so that one which hangs hides no failure.
                pending.Enqueue(key);
                if (FindOtherVersion(record) is { } version)
                    _otherVersions[key] = version;

                reason = "not all of its partitions have succeeded yet";
                var status = record.Control.IsKeyPaused ? "its key is paused" : WaitLog.StatusOf(record.State);
                _advice = $"Partition '{UntrustedText.Line(key)}' is one of them: {status}";
            }
        }

        if (reason is null || FindKeyOfOtherBuild() is not { } foreign)
            return reason;

        _advice = $"Partition '{UntrustedText.Line(foreign)}' is one of them. It runs this build's version only " +
            "after those replicas have stopped, so a rolling update must not depend on this wait";
        return "some of its partitions are owned by another build, which has version " +
            $"'{UntrustedText.Line(_otherVersions[foreign])}' instead of '{Version}'";
    }

    private string? FindOtherVersion(JobRecord record) =>
        Version is not null && record.OwnerVersion != Version ? record.OwnerVersion : null;

    /// <summary>A record keeps the version of an owner that has left, until the next one writes it.</summary>
    private string? FindKeyOfOtherBuild()
    {
        var partitions = node.Work.Workload.Partitions?.Find(job.Name)?.Map.Partitions ?? [];
        return partitions.Where(each => each.Owner is { } owner && owner != node.Id)
            .Select(each => each.Key)
            .FirstOrDefault(_otherVersions.ContainsKey);
    }

    /// <exception cref="InvalidOperationException">A requested run has ended without a success.</exception>
    private bool HasFinished(string key, ObservedJob observed, bool hasCommands)
    {
        _lastObserved.Remove(key, out var earlier);
        var record = observed.Record;
        var hasKeyRequest = requests.ByKey.TryGetValue(key, out var keyRequest);
        var request = requests.ForJob?.AppliesTo(key, existed: true) == true ? requests.ForJob.Id : 0;
        var isSkipped = record.IsSkipped && FindOtherVersion(record) is null;
        if (!hasKeyRequest && request == 0)
            return isSkipped || observed.HasSucceeded(job.Work.Schedule!);

        List<string?> outcomes = [];
        if (hasKeyRequest)
            outcomes.Add(observed.FindKeyOutcome(keyRequest, earlier));

        // Without the commands, a request that has not started would seem to be canceled.
        if (request > 0)
            outcomes.Add(hasCommands || observed.HasStarted(request) ? observed.FindOutcome(request, earlier) : null);

        if (outcomes.Contains(null))
        {
            _lastObserved[key] = observed;
            return false;
        }

        if (outcomes.Find(outcome => outcome != PastRun.Done) is { } end && !record.IsSkipped)
            throw new InvalidOperationException(DescribeEnd(key, end, record));

        if (Version is null || isSkipped)
            return true;

        // Another build has served the request, and this build's version runs when one of its nodes owns the key.
        if (!record.Versions.Contains(Version))
            return false;

        if (record.State?.DoneVersion is { } served && served != Version)
        {
            var outcome = $"served by a build with version '{UntrustedText.Line(served)}'";
            throw new InvalidOperationException(DescribeEnd(key, outcome, record));
        }

        return true;
    }

    private string DescribeEnd(string key, string outcome, JobRecord record)
    {
        var end = outcome == PastRun.Failed ? outcome : $"was {outcome}";
        var error = outcome == PastRun.Failed ? record.State?.LastError : null;
        return $"The requested run of partition '{UntrustedText.Line(key)}' of {Subject} {end}, and is not " +
            $"repeated. Call {nameof(Candidate.RunPartitionAsync)} to request another." +
            (error is null ? "" : $" Its error was: {error}");
    }
}
