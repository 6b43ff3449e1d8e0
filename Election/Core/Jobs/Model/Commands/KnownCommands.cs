using AspireElection.Telemetry;
using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>The latest commands for one job or service that a <see cref="CommandFeed"/> has seen.</summary>
internal sealed class KnownCommands(WorkDefinition work)
{
    private PauseCommand? _pause;
    private PauseCommand? _disabling;
    private RunRequest? _request;
    private RequestQueue _keyRequests = RequestQueue.None;
    private RequestQueue _retries = RequestQueue.None;
    private RequestQueue _backfills = RequestQueue.None;
    private RequestQueue _dismissals = RequestQueue.None;
    private CancelCommand? _cancel;
    private (bool IsPaused, bool IsDisabled, long Request) _logged;

    // If the store has lost a request, it may also have lost the records which show that it was served.
    private bool _isRequestLost;

    // A request that the first read finds may have been served long ago.
    private bool _isRequestNew;

    public bool IsRegistered { get; set; }

    /// <summary>Whether the store has listed partitioned work of this name, of any build.</summary>
    public bool WasEverPartitioned { get; private set; }

    public OtherKind? OtherKind { get; set; }

    public MissReports? MissReports { get; set; }

    /// <summary>The order of the latest pause or resume, and the highest ID of any other command, or zeros.</summary>
    public (long Pause, long Request) Highest => (_pause?.Order ?? 0, HighestId);

    private long HighestId => Enumerable.Max(
        [_request?.Id ?? 0, _keyRequests.Id, _retries.Id, _backfills.Id, _dismissals.Id, _cancel?.Id ?? 0]);

    private (RequestQueue, RequestQueue, RequestQueue, RequestQueue) Queues =>
        (_keyRequests, _retries, _backfills, _dismissals);

    /// <summary>Returns the commands for the leader or for one partition.</summary>
    /// <inheritdoc cref="RunRequest.AppliesTo"/>
    public Commands For(string? key, bool existed)
    {
        var request = _isRequestLost ? null : _request;
        return new(_pause, work.Override.IsDisabled, request?.Id ?? 0, request?.AppliesTo(key, existed) == true)
        {
            Disabling = _disabling,
            RequestedAt = request?.At,
            RequestMadeAt = request?.MadeAt,
            IsRepair = request?.IsRepair == true,
            OtherKind = OtherKind,
            KeyRequest = _keyRequests.Find(key),
            Cancel = _cancel,
            Retries = _retries,
            Backfills = _backfills,
            Dismissals = _dismissals,
            Key = key,
        };
    }

    public void SetDisabledEverywhere(bool isDisabled, DateTimeOffset now)
    {
        if (isDisabled != (_disabling?.IsPaused ?? false))
        {
            var order = Math.Max(now.UtcTicks, (_disabling?.Order ?? 0) + 1);
            _disabling = PauseCommand.After(_disabling, isDisabled, now, order);
        }
    }

    /// <summary>Adopts the stored commands that are later than the known ones, and returns whether any are.</summary>
    /// <param name="stored">The result of a read.</param>
    /// <param name="previousRead">When the read before it started, by the clock of the jobs.</param>
    public bool Merge(JobCommands stored, DateTimeOffset previousRead)
    {
        var before = (_pause, _request, _isRequestLost, Queues, _cancel, WasEverPartitioned);
        WasEverPartitioned |= stored.IsPartitionedService(work.Name) is not null;
        _retries = _retries.Merge(stored.RetriesOf(work.Name));
        _backfills = _backfills.Merge(stored.BackfillsOf(work.Name));
        _dismissals = _dismissals.Merge(stored.DismissalsOf(work.Name));
        _keyRequests = _keyRequests.Merge(stored.KeyRequestsOf(work.Name));
        if (stored.CancelOf(work.Name) is { } cancel && JobCommands.IsBehind(_cancel?.Id, cancel.Id))
            _cancel = cancel;
        _disabling = PauseCommand.Later(_disabling, stored.DisablingOf(work.Name));
        MergePause(stored.PauseOf(work.Name), previousRead);
        MergeRequest(stored.RunRequestOf(work.Name), isFirstRead: previousRead == default);
        return before != (_pause, _request, _isRequestLost, Queues, _cancel, WasEverPartitioned);
    }

    /// <summary>
    /// Adopts the pause that a term has recorded. A request that the leader has served is closed, so that it stays
    /// served without the job's records. No node knows when all partitions have served one.
    /// </summary>
    public bool Remember(JobControlRecord applied, bool isLeader)
    {
        var hasServedOpenRequest = _request is { IsClosed: false } && applied.RunRequest >= _request.Id;
        if (isLeader && hasServedOpenRequest)
            _request = _request!.Close();
        if (applied.Pause is null || applied.Pause.Order <= _pause?.Order)
            return false;
        _pause = applied.Pause;
        return true;
    }

    /// <summary>Returns the entries that bring the store up to date.</summary>
    public IEnumerable<(string Key, string Value)> FindMissing(JobCommands stored)
    {
        if (_pause is not null && JobCommands.IsBehind(stored.PauseOf(work.Name)?.Order, _pause.Order))
            yield return JobCommands.ToEntry(work.Name, _pause);
        if (_disabling is not null && JobCommands.IsBehind(stored.DisablingOf(work.Name)?.Order, _disabling.Order))
            yield return JobCommands.ToDisablingEntry(work.Name, _disabling);
        if (_cancel is not null && JobCommands.IsBehind(stored.CancelOf(work.Name)?.Id, _cancel.Id))
            yield return JobCommands.ToEntry(work.Name, _cancel);
        if (stored.KeyRequestsOf(work.Name).Id < _keyRequests.Id)
            yield return JobCommands.ToKeyRequestsEntry(work.Name, _keyRequests with { Requests = [] });
        if (stored.RetriesOf(work.Name).Id < _retries.Id)
            yield return JobCommands.ToRetriesEntry(work.Name, _retries with { Requests = [] });
        if (stored.BackfillsOf(work.Name).Id < _backfills.Id)
            yield return JobCommands.ToBackfillsEntry(work.Name, _backfills with { Requests = [] });
        if (stored.DismissalsOf(work.Name).Id < _dismissals.Id)
            yield return JobCommands.ToDismissalsEntry(work.Name, _dismissals with { Requests = [] });
        if (_request is not null && MustCloseInStore(_request, stored.RunRequestOf(work.Name)))
            yield return JobCommands.ToEntry(work.Name, _request.Close());
        if (IsRegistered && stored.IsPartitionedService(work.Name) != work.IsService)
            yield return JobCommands.ToPartitionedEntry(work.Name, work.IsService);
    }

    /// <summary>Returns the log messages for what has changed since the last call.</summary>
    public IEnumerable<Action<ILogger, string, string>> TakeChanges()
    {
        var previous = _logged;
        _logged = (_pause?.IsPaused == true, work.Override.IsDisabled, _request?.Id ?? 0);
        var hasAnotherOpenRequest = _logged.Request != previous.Request && _request is { IsClosed: false };
        if (hasAnotherOpenRequest && _isRequestNew && !work.IsRoutine)
            yield return ControlLog.RunRequested;

        if (_logged.IsPaused == previous.IsPaused && _logged.IsDisabled == previous.IsDisabled)
            yield break;

        yield return _logged switch
        {
            { IsDisabled: true } => ControlLog.JobDisabled,
            { IsPaused: true } => ControlLog.JobPaused,
            _ => ControlLog.JobResumed,
        };
    }

    /// <summary>A request that was served, or that the store has lost, is closed so that no node repeats it.</summary>
    private static bool MustCloseInStore(RunRequest known, RunRequest? stored)
    {
        var isLost = known.Id > (stored?.Id ?? 0);
        if (isLost)
            return true;

        var isOpenInStore = stored is { IsClosed: false } && stored.Id == known.Id;
        return known.IsClosed && isOpenInStore;
    }

    /// <summary>
    /// Adopts the stored pause or resume if it is newer than the known one. The time of a resume decides which
    /// occurrences fell into the pause, and so are not run.
    /// </summary>
    private void MergePause(PauseCommand? stored, DateTimeOffset previousRead)
    {
        var latest = PauseCommand.Later(_pause, stored);
        var isResumed = _pause is { IsPaused: true } && latest is { IsPaused: false };
        // The previous read showed a pause, so the resume came later, whatever the clock of its node said. A command
        // without a sequence is ordered by its time, so the sequence keeps its place when that time is corrected.
        if (isResumed && latest!.At < previousRead)
            latest = latest with { At = previousRead, Sequence = latest.Order };

        _pause = latest;
    }

    /// <summary>Adopts the stored run request, unless it is older than the known one or would reopen it.</summary>
    private void MergeRequest(RunRequest? stored, bool isFirstRead)
    {
        _isRequestLost = _request?.Id > (stored?.Id ?? 0);
        _isRequestNew = !isFirstRead;
        var isAlreadyClosed = _request is { IsClosed: true } && _request.Id == stored?.Id;
        if (!_isRequestLost && !isAlreadyClosed)
            _request = stored;
    }
}
