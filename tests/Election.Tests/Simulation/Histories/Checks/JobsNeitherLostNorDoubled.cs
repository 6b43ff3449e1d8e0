using AspireElection.Jobs;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// Jobs are neither lost nor duplicated. A run-once job does not run again in a term that was granted after its success
/// was recorded. A periodic job starts at least half a period after the start of its last completed run, and keeps
/// starting under a healthy leader. When the history ends, the run-once job is recorded as done or the last leader has
/// attempted it.
/// </summary>
internal sealed class JobsNeitherLostNorDoubled(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(10).Ticks;

    private readonly HashSet<long> _triedBy = [];
    private bool _isOnRecord;
    private long? _doneAt;
    private long _forgotAt;
    private long _lastGranted;
    private JobState? _last;
    private long _lastAt;
    private bool _lastEnded;
    private bool _lastMadeUp;
    private long _begunInPeace;

    public override void Recorded(Term term, string key, string value)
    {
        // The ledger also holds the run history, which is not a job state.
        if (JobState.FromJson(value) is not { } state)
            return;
        var isDone = state is { Job: LeaderWork.Once, DoneVersion: LeaderWork.Version };
        // The last accepted write wins: a leader that could not have seen an earlier record may overwrite it.
        if (state.Job == LeaderWork.Once)
            _isOnRecord = isDone;
        // A record that arrives after the next term was granted does not bind that term.
        if (isDone && term.Token >= _lastGranted)
            _doneAt ??= Now;
        if (state.Job != LeaderWork.Periodic || state.LastTerm != term.Token)
            return;
        if (state.State == "running" && state.LastRun != _last?.LastRun)
            Begins(state);
        else if (state.State != "running" && (_last is null || state.LastRun >= _last.LastRun))
        {
            // If the start of a run was not written or was lost with the data, only its end is known.
            if (_last?.LastRun != state.LastRun)
                (_last, _lastMadeUp) = (state, true);
            // A term that was granted before the end was recorded sees only the start, and repeats the run.
            (_lastAt, _lastEnded) = (Now, state.Interrupted == 0);
        }
    }

    public override void Granted(string who, long token) => _lastGranted = token;

    public override void Forgot()
    {
        _forgotAt = Now;
        _isOnRecord = false;
        _doneAt = null;
        _last = null;
    }

    public override void Started(WorkRun run)
    {
        var token = run.Leadership.Token;
        if (run.What == LeaderWork.Once)
            _triedBy.Add(token);
        if (run.What == LeaderWork.Periodic)
            _begunInPeace = Now;
        else if (run.What == LeaderWork.Once && _doneAt is { } done && History.GrantedAt.TryGetValue(token, out var granted) && done < granted)
            Fail($"{run.What} ran again in term {token}, although its success was recorded before that term");
        // If no messages are lost, the leader that wrote the record also knows about it.
        else if (run.What == LeaderWork.Once && _doneAt is { } own && History.CalmSince is { } calm && calm < own - History.Plan.Lease.Ticks)
            Fail($"{run.What} ran again in term {token}, {(Now - own) / 1e4} ms after its success was recorded");
    }

    /// <summary>
    /// Checks the interval between two starts. Applies only if all wall clocks agree, because the schedule must outlive
    /// a leader and is therefore kept in wall-clock time.
    /// </summary>
    private void Begins(JobState state)
    {
        var (last, at, counts) = (_last, _lastAt, _lastEnded && !_lastMadeUp);
        // An interrupted run is repeated immediately, without shifting the schedule.
        (_last, _lastAt, _lastMadeUp, _lastEnded) = (state, Now, state.Interrupted > 0 || (last is not null && !_lastEnded), false);
        if (last is null || !counts || !History.Plan.WallsAgree)
            return;
        // The new term cannot have seen a write that was still in flight when the term was granted.
        if (last.LastTerm != state.LastTerm && at >= History.GrantedAt.GetValueOrDefault(state.LastTerm))
            return;
        var apart = state.LastRun!.Value - last.LastRun!.Value;
        var fastest = History.Plan.Nodes.Max(n => n.Rate);
        if (apart < (History.Plan.Lease * LeaderWork.LeasesInAPeriod / 2 / Math.Max(1, fastest)) - TimeSpan.FromTicks(s_slack))
            Fail($"{state.Job} started in term {state.LastTerm} only {apart.TotalMilliseconds} ms after its start in term {last.LastTerm}, less than half its period");
    }

    /// <summary>
    /// Requires the run-once job to be recorded or attempted. A leader whose term outlived a data loss is exempt
    /// because it remembers that the job is done; the next leader repeats the job.
    /// </summary>
    public override string? Outstanding() => !_isOnRecord && Leader is { } leader && leader.GrantedAt >= _forgotAt && !_triedBy.Contains(leader.Token)
        ? $"{LeaderWork.Once} is not recorded as done, and term {leader.Token} has not run it"
        : null;

    public override void Finish()
    {
        if (Outstanding() is { } what && Now - Leader!.BeganAt > Patience)
            Fail(what);
    }

    /// <summary>How long jobs may stall. Includes the full request timeout, in case a request was lost.</summary>
    private long Patience => History.Plan.Lease.Ticks * 6 + TimeSpan.FromSeconds(6).Ticks;

    private Reign? Leader => History.Nodes.FirstOrDefault(n => n.Reign is not null)?.Reign;

    public override void Look()
    {
        var patience = Patience;
        if (History.CalmSince is not { } calm || Now - calm < patience || Now - _begunInPeace < patience)
            return;
        if (History.Nodes.FirstOrDefault(n => n.Reign is not null) is { Reign: { } reign } && Now - reign.BeganAt > patience)
            Fail($"no run of {LeaderWork.Periodic} has started for {(Now - _begunInPeace) / 1e7} s under a healthy leader");
    }
}
