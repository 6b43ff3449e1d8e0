using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Migrations;

// The loop collects what has happened, lets MigrationRules decide, and begins what that decision asks for. It awaits
// no read or check, so one server's outage cannot hide the other's response. It decides nothing during a run.
internal sealed partial class Migrator
{
    private const string NoServicesYet =
        "No hosted service starts before the migrations have ended, so a step that waits for one or for the host " +
        "never ends. Move such a step to a Once job, or set " + nameof(ElectionOptions.WaitForMigrations) + " to false";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan NewProcessTime = TimeSpan.FromMinutes(1);
    private static readonly JobRetry Retry = new() { MaxDelay = TimeSpan.FromSeconds(30) };

    private Task<JobResult>? _run;
    private Task? _preparation;
    private RepeatRequest? _attemptedRequest;
    private WaitLog? _log;
    private bool _isRecorded;
    private bool _hasSucceeded;
    private bool _hasSeenLeader;
    private int _failures;
    private long _startedAt;
    private long _nextReadAt = long.MinValue;
    private long _retryAt = long.MinValue;
    private long? _leadersTurnEndsAt;

    /// <summary>
    /// The term of the last run that began before the demand arose. That run proves nothing, because the database may
    /// have been replaced since.
    /// </summary>
    private long? _termBeforeDemand;

    /// <summary>Such a test may never choose a leader, and may reset its database once the host has started.</summary>
    private bool IsLedByTest => StoreCapabilities.Of(Context.Store).IsLedByTest;

    private StepEvidence Evidence =>
        IsLedByTest && _job.Evidence == StepEvidence.Database ? StepEvidence.DatabaseAndRecord : _job.Evidence;

    private async Task RunAsync()
    {
        _startedAt = Clock.GetTimestamp();
        using var whenStopping = _wake.SetOn(_stopping.Token);
        try
        {
            while (!_stopping.IsCancellationRequested)
            {
                var nextAt = _run is { IsCompleted: false } ? Clock.After(PollInterval) : await AdvanceAsync();
                if (!await _wake.WaitUntilAsync(nextAt))
                    ReportWait();
            }
        }
        catch (Exception exception)
        {
            _ended.TrySetException(exception);
        }

        await _lease.ReleaseAsync();
    }

    /// <summary>Takes one decision and executes it. Returns when the next one is due at the latest.</summary>
    private async Task<long> AdvanceAsync()
    {
        await CollectAsync();
        var request = _request;
        var facts = ListFacts(request);
        var decision = MigrationRules.Decide(facts);
        await PublishAsync(decision, releasing: decision.Migrates ? Task.CompletedTask : _lease.ReleaseAsync());
        if (decision.ChecksDatabase)
            _database.Check(() => IsUpToDateAsync(facts.IsPassive ? _store.Record : null));

        if (facts is { Database: DatabaseFinding.Pending, IsPassive: false })
            _preparation ??= Context.Threads.StartLongRunning(_job.PrepareAsync);

        var mayUseStore = _startChecks.IsCompletedSuccessfully || facts.HasNodeStarted;
        if (decision.Migrates && mayUseStore)
            _lease.Acquire(_wake, _stopping.Token);

        // The previous holder of the lease may have just migrated, so the steps need a record from this term.
        var held = _lease.Held;
        var hasCurrentRecord = held is not null && _store.ReadUnder == held;
        var isConnectionBusy = _database.IsChecking && _job.HasSharedConnection;
        if (hasCurrentRecord && !isConnectionBusy)
            _wake.SetAfter(_run = RunStepsAsync(held!, request));
        else if (decision.ReadsStore && mayUseStore && !hasCurrentRecord)
            ReadIfDue(held, facts);

        var isIdle = !decision.ReadsStore && !decision.ChecksDatabase;
        return isIdle ? long.MaxValue : Clock.After(PollInterval);
    }

    private async Task CollectAsync()
    {
        if (_run is not null)
            await OnRunEndedAsync(await _run);

        var previous = _store.Record;
        var wasUnavailable = _store.Finding == StoreFinding.Unavailable;
        _database.Collect();
        var hasNewRecord = _store.Collect();
        Context.Lifetime.SetRecordNeedsLeader(
            _store.Error is not null && StoreCapabilities.Of(Context.Store).LedgerReadsNeedLeader);
        if (!hasNewRecord)
            return;

        var record = _store.Record!;
        VersionedSteps.Remember(record);
        var wasRecorded = _isRecorded;
        _isRecorded |= record.Job.Versions.Contains(Version);
        if (wasUnavailable || _isRecorded != wasRecorded)
            _database.Reset();

        if (FindDemand() != SchemaDemand.None && MayMigrate)
        {
            _termBeforeDemand ??= record.IsComplete ? record.LastTerm : long.MaxValue;
            _hasSucceeded |= record.HasSucceededSince(_termBeforeDemand.Value, Version);
        }

        if (wasRecorded && !_mustVerify && record.Own.State?.LastSuccess != previous!.Own.State?.LastSuccess)
            await _types.ReloadAsync();
    }

    private MigrationFacts ListFacts(RepeatRequest? request)
    {
        // A passive node drops its requests, because it runs no steps.
        var isPassive = !MayMigrate;
        if (isPassive)
            Close(request);

        return new()
        {
            Evidence = Evidence,
            Demand = FindDemand(),
            IsPassive = isPassive,
            HasNodeStarted = _hasNodeStarted,
            HasRequest = request is not null && !isPassive,
            IsSettled = _hasSucceeded || Settled.IsCompleted,
            HasReadRecord = _store.Record is not null,
            IsRecorded = _isRecorded,
            Store = _store.Finding,
            Database = _database.Finding,
            IsNew = Clock.GetElapsedTime(_startedAt) < NewProcessTime,
            IsBackingOff = Clock.GetTimestamp() < _retryAt && request == _attemptedRequest,
        };
    }

    /// <summary>A follower gives the leader time to migrate, but not forever: it may be of another build.</summary>
    private SchemaDemand FindDemand()
    {
        if (_mustVerify)
            return SchemaDemand.Verification;

        // The first election of a cold start can be slow, so the turn begins again when it has a winner.
        var isFirstLeader = !_hasSeenLeader && _node.Leader is not null;
        _hasSeenLeader |= isFirstLeader;
        if (_store.Record is not null && (_leadersTurnEndsAt is null || isFirstLeader))
            _leadersTurnEndsAt = Clock.After(TimeSpan.FromSeconds(_hasSeenLeader ? 4 : 20));

        var hasTurnEnded = IsLedByTest || Clock.GetTimestamp() >= _leadersTurnEndsAt;
        return _isNeededByWork && hasTurnEnded ? SchemaDemand.Success : SchemaDemand.None;
    }

    /// <summary>Makes what the migrations have created usable, and then releases whatever waits for them.</summary>
    /// <param name="decision">The current decision.</param>
    /// <param name="releasing">The release of the lease. An explicit wait includes it, as an exit may follow.</param>
    private async Task PublishAsync(MigrationDecision decision, Task releasing)
    {
        var hasNewSchema = !IsVerified && (decision.IsVerified || (decision.StartsWork && IsPending));
        if (hasNewSchema)
            await _types.ReloadAsync();

        if (decision.StartsWork && IsPending)
        {
            // A follower that only needed a success stops retrying.
            if (!_mustVerify)
                OnSucceeded();

            Context.Lifetime.OnMigrated();
            _migrated.SetResult();
        }

        if (decision.StartsHost)
            _hostMayStart.TrySetResult();

        await releasing;
        if (decision.IsSettled && !Settled.IsCompleted)
        {
            OnSucceeded();
            MismatchCheck = Context.Threads.StartLongRunning(ReportMismatchAsync);
            _settled.SetResult();
        }

        if (decision.IsVerified)
            _verified.TrySetResult();
    }

    private async Task<bool> IsUpToDateAsync(MigrationRecord? ofPassiveNode)
    {
        await _login;
        return await _job.IsUpToDateAsync(ofPassiveNode, _stopping.Token);
    }

    private void ReadIfDue(Leadership? held, MigrationFacts facts)
    {
        var needsRecordNow = held is not null && _store.Error is null;
        if (!needsRecordNow && Clock.GetTimestamp() < _nextReadAt)
            return;

        var isAwaited = _mustVerify || (IsPending && (_isNeededByWork || facts.Store == StoreFinding.Running));
        _nextReadAt = Clock.After(isAwaited ? PollInterval : Context.Times.RetryPeriod);
        OnReading?.Invoke();
        _store.Read(held, _stopping.Token);
    }

    private async Task<JobResult> RunStepsAsync(Leadership held, RepeatRequest? request)
    {
        if (request != _attemptedRequest)
            _failures = 0;

        _attemptedRequest = request;
        await Task.WhenAny(_preparation ??= Task.CompletedTask);
        try
        {
            return await _lease.RunAsync(async code =>
            {
                await using var steps = new StepSequence(_job, request, _types, Context);
                var term = new TermContext(Work, held) { Code = code };
                var result = await new MigrationRun(Slot, term, _store.Record!).RunAsync(steps);
                HasFinishedAndStoppedHost = result.Outcome == RunOutcome.Done && steps.HasStoppedHost;
                return result;
            });
        }
        catch (Exception exception)
        {
            // A telemetry listener has thrown, which must not end the retries.
            return JobResult.Of(exception);
        }
    }

    private async Task OnRunEndedAsync(JobResult result)
    {
        _run = null;
        if (result.Outcome != RunOutcome.Done)
        {
            LastFailure = result.Text is { } error
                ? new(error, DatabaseOutage.IsShownBy(result.Exception))
                : new("the migration lease was lost", IsOutage: true);
            await _lease.ReleaseAsync();
            _retryAt = Clock.After(Retry.GetDelay(++_failures));
            return;
        }

        // Each run needs its own term, because other nodes recognize a new run by that.
        var releasing = _lease.ReleaseAsync();
        _hasSucceeded = true;
        OnSucceeded();
        if (IsVerified)
            await _types.ReloadAsync();

        await PublishAsync(MigrationRules.Decide(ListFacts(request: null)), releasing);
        Close(_attemptedRequest);
    }

    private void OnSucceeded()
    {
        LastFailure = null;
        _log = null;
    }

    private void Close(RepeatRequest? request)
    {
        Interlocked.CompareExchange(ref _request, null, request);
        request?.Closed.TrySetResult();
    }

    /// <summary>Logs why a demand is not met yet.</summary>
    private void ReportWait()
    {
        var isMet = Settled.IsCompleted || (!_mustVerify && !IsPending) || FindDemand() == SchemaDemand.None;
        if ((isMet && _request is null) || DescribeWait() is not { } reason)
            return;

        _log ??= new(_job.Name, Context.Election, Clock, Context.Logger);
        _log.Report(reason, _run is not null && Context.Host.IsPending ? NoServicesYet : null);
    }

    private string? DescribeWait()
    {
        if (_run is not null)
            return "this node is migrating";

        if (_store.Error is { } error)
            return $"the store is unavailable: {error}";

        if (Context.Node.IsExcluded)
            return "the election belongs to another environment";

        if (!MayMigrate)
        {
            var role = Context.Node.IsObserver ? "an observer and never migrates" : "on standby and does not migrate";
            var status = WaitLog.StatusOf(_store.Record?.Job.State);
            return $"this node is {role}, so another node of the same build must; {status}";
        }

        if (LastError is not null && Clock.GetTimestamp() < _retryAt)
            return $"the last attempt failed and will be retried: {LastError}";

        var isSlow = _database.Finding is DatabaseFinding.Slow or DatabaseFinding.Stalled;
        return _lease.Obstacle ?? (isSlow ? "the database has not responded yet" : null);
    }

    /// <summary>Comparing a large model takes seconds, for which neither the start nor a shutdown waits.</summary>
    private Task ReportMismatchAsync()
    {
        try
        {
            _mismatch = _job.ReportMismatch();
        }
        catch (ObjectDisposedException)
        {
            // The host was disposed first.
        }

        return Task.CompletedTask;
    }
}
