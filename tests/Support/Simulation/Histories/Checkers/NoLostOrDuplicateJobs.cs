using AspireElection.Jobs;

namespace AspireElection.Tests.Histories;

/// <summary>
/// Jobs are neither lost nor duplicated. A run-once job does not run again in a term that was granted after its success
/// was recorded. A periodic job starts at least half a period after the start of its last completed run, and keeps
/// starting under a healthy leader. When the history ends, the run-once job is recorded as done or the last leader has
/// attempted it.
/// </summary>
internal sealed class NoLostOrDuplicateJobs(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(10).Ticks;

    private readonly HashSet<long> _attemptedInTerms = [];
    private bool _isRecordedAsDone;
    private bool _hasState;
    private long? _doneAt;
    private long _ledgerLostAt;
    private long _lastGranted;
    private JobState? _last;
    private long _lastAt;
    private bool _lastEnded;
    private bool _lastWasCatchUp;
    private long _periodicStartedAt;

    public override void OnLedgerWrite(Term term, string key, string value)
    {
        // A data loss between the writes of one result can leave only the job's runs or versions, which also prove it.
        if (!_hasState && key.StartsWith($"{JobState.KeyPrefix}{LeaderWork.RunOnceJob}/", StringComparison.Ordinal))
            _isRecordedAsDone |= RecordReader
                .Read(new Dictionary<string, string> { [key] = value }, LeaderWork.RunOnceJob)
                .Versions.Contains(LeaderWork.Version);
        // The ledger also holds the history of job runs; those entries do not parse as a job state.
        if (JobState.FromJson(value) is not { } state)
            return;
        var isDone = state is { Job: LeaderWork.RunOnceJob, DoneVersion: LeaderWork.Version };
        // The last accepted write wins: a leader that could not have seen an earlier job state may overwrite it.
        if (state.Job == LeaderWork.RunOnceJob)
            (_isRecordedAsDone, _hasState) = (isDone, true);
        // A success that is recorded after the next term was granted does not forbid that term to run the job again.
        if (isDone && term.Token >= _lastGranted)
            _doneAt ??= Now;
        if (state.Job != LeaderWork.PeriodicJob || state.LastTerm != term.Token)
            return;
        if (state.State == "running" && state.LastRun != _last?.LastRun)
            CheckPeriodicStart(state);
        else if (state.State != "running" && (_last is null || state.LastRun >= _last.LastRun))
        {
            // If the start of a job run was not recorded, or the store lost that record, only the end of the run is
            // known.
            if (_last?.LastRun != state.LastRun)
                (_last, _lastWasCatchUp) = (state, true);
            // A term that was granted before the end of the job run was recorded sees only its start, and repeats the
            // run.
            (_lastAt, _lastEnded) = (Now, state.Interrupted == 0);
        }
    }

    public override void OnGranted(string candidateId, long token) => _lastGranted = token;

    public override void OnLedgerLost()
    {
        _ledgerLostAt = Now;
        _isRecordedAsDone = _hasState = false;
        _doneAt = null;
        _last = null;
    }

    public override void OnWorkStarted(WorkRun run)
    {
        var token = run.Leadership.Token;
        if (run.Name == LeaderWork.RunOnceJob)
            _attemptedInTerms.Add(token);
        if (run.Name == LeaderWork.PeriodicJob)
            _periodicStartedAt = Now;
        else if (run.Name == LeaderWork.RunOnceJob && _doneAt is { } done &&
            History.GrantedAt.TryGetValue(token, out var granted) && done < granted)
            Fail($"{run.Name} ran again in term {token}, although its success was recorded before that term");
        // If no messages are lost, the leader that recorded the job's success knows about it and must not run the job
        // again.
        else if (run.Name == LeaderWork.RunOnceJob && _doneAt is { } doneAt &&
            History.FaultFreeSince is { } faultFreeSince && faultFreeSince < doneAt - History.Plan.LeaseDuration.Ticks)
            Fail($"{run.Name} ran again in term {token}, {(Now - doneAt) / 1e4} ms after its success was recorded");
    }

    /// <summary>
    /// Checks the interval between two starts of the periodic job. Applies only if all wall clocks agree, because the
    /// schedule must outlive a leader and is therefore kept in wall-clock time.
    /// </summary>
    private void CheckPeriodicStart(JobState state)
    {
        var (last, at, isComparable) = (_last, _lastAt, _lastEnded && !_lastWasCatchUp);
        // An interrupted job run is repeated immediately, without shifting the schedule.
        (_last, _lastAt, _lastWasCatchUp, _lastEnded) =
            (state, Now, state.Interrupted > 0 || (last is not null && !_lastEnded), false);
        if (last is null || !isComparable || !History.Plan.WallClocksAgree)
            return;
        // The new term cannot have seen a write that was still in flight when the term was granted.
        if (last.LastTerm != state.LastTerm && at >= History.GrantedAt.GetValueOrDefault(state.LastTerm))
            return;
        var interval = state.LastRun!.Value - last.LastRun!.Value;
        var fastest = History.Plan.Nodes.Max(n => n.Rate);
        if (interval <
            (History.Plan.LeaseDuration * LeaderWork.PeriodInLeaseDurations / 2 / Math.Max(1, fastest)) - TimeSpan
                .FromTicks(s_slack))
            Fail(
                $"{state.Job} started in term {state.LastTerm} only {interval.TotalMilliseconds} ms after its start " +
                $"in term {last.LastTerm}, less than half its period");
    }

    /// <summary>
    /// Requires the run-once job to be recorded or attempted. A leader whose term outlived a data loss is exempt
    /// because it remembers that the job is done; the next leader repeats the job.
    /// </summary>
    public override string? PendingCondition() =>
        !_isRecordedAsDone && Leader is { } leader && leader.GrantedAt >= _ledgerLostAt &&
            !_attemptedInTerms.Contains(leader.Token)
            ? $"{LeaderWork.RunOnceJob} is not recorded as done, and term {leader.Token} has not run it"
            : null;

    public override void Finish()
    {
        if (PendingCondition() is { } pending && Now - Leader!.StartedAt > ProgressTimeout)
            Fail(pending);
    }

    /// <summary>How long jobs may stall. Includes the full request timeout, in case a request was lost.</summary>
    private long ProgressTimeout => History.Plan.LeaseDuration.Ticks * 6 + TimeSpan.FromSeconds(6).Ticks;

    private LeadershipPeriod? Leader => History.Nodes.FirstOrDefault(n => n.CurrentPeriod is not null)?.CurrentPeriod;

    public override void Check()
    {
        var timeout = ProgressTimeout;
        if (History.FaultFreeSince is not { } faultFreeSince || Now - faultFreeSince < timeout ||
            Now - _periodicStartedAt < timeout)
            return;
        if (History.Nodes.FirstOrDefault(n => n.CurrentPeriod is not null) is { CurrentPeriod: { } period } &&
            Now - period.StartedAt > timeout)
            Fail(
                $"no run of {LeaderWork.PeriodicJob} has started for {(Now - _periodicStartedAt) / 1e7} s under a " +
                "healthy leader");
    }
}
