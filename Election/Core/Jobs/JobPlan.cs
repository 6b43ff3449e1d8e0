using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>One job under one term: when it is due, and what its runs leave for the next leader.</summary>
internal sealed class JobPlan
{
    /// <summary>A job that was interrupted so often in a row may be what ends its leaders: it waits as if it had failed.</summary>
    private const int Suspicious = 3;

    /// <summary>A wall clock may be set while a job waits for its hour.</summary>
    private static readonly TimeSpan LongestBelief = TimeSpan.FromMinutes(1);

    private readonly JobRun _run;
    private readonly JobNotes _notes;
    private readonly Leadership _held;
    private readonly TimeProvider _clock;
    private readonly List<PastRun> _runs;
    private JobState _state;
    private DateTimeOffset? _hour;
    private long _regularAt;
    private bool _isAmended;
    private int _failures;
    private volatile bool _isAskedFor;

    public JobPlan(JobRun run, JobNotes notes, Leadership held, JobState? written, IReadOnlyList<PastRun> runs, TimeProvider clock)
    {
        (_run, _notes, _held, _clock, _runs) = (run, notes, held, clock, [.. runs]);
        var schedule = Job.Schedule;
        _state = written ?? new JobState { Job = Job.Name, Schedule = schedule.ToString() };
        if (schedule.Version is { } wanted && _state.HidesSuccess(wanted, runs))
            (_state, _isAmended) = (_state.Ended(TimeSpan.FromMilliseconds(_runs[^1].DurationMs ?? 0)) with { DoneVersion = wanted, LastError = null, Interrupted = 0 }, true);
        else if (_state.HidesCompletion(_runs))
            (_state, _isAmended) = (_state.Ended(TimeSpan.FromMilliseconds(_runs[^1].DurationMs ?? 0)) with { State = "waiting", Interrupted = 0 }, true);
        else if (_state.State == "running")
            TakeAsInterrupted();
        if (schedule.Version is { } version && version == _state.DoneVersion)
        {
            _state = _state with { State = "done" };
            (DueAt, _regularAt) = (long.MaxValue, long.MaxValue);
            return;
        }

        (_regularAt, _hour) = Regular(schedule);
        DueAt = _regularAt;
        if (_state.Interrupted == 0)
            return;
        var again = _state.Interrupted < Suspicious ? _clock.GetTimestamp() : Retry(_state.Interrupted - Suspicious + 1);
        if (again < _regularAt)
            (DueAt, _hour) = (again, null);
    }

    /// <summary>Called when a run begins; must not block.</summary>
    public Action<Leadership> Begins { get; init; } = static _ => { };

    /// <summary>Its name.</summary>
    public string Name => Job.Name;

    /// <summary>Whether it has to succeed only once.</summary>
    public bool RunsOnce => Job.Schedule.Version is not null;

    /// <summary>When to ask again whether it is due, as a timestamp; <see cref="long.MaxValue"/> when nothing is planned.</summary>
    public long DueAt { get; private set; }

    private ILeaderJob Job => _run.Job;

    /// <summary>Has it run now, whatever its schedule says.</summary>
    public void AskFor() => _isAskedFor = true;

    /// <summary>Whether its time has come. Of a time of the day it is asked each minute.</summary>
    public bool IsDue()
    {
        if (_isAskedFor)
            return true;
        if (_clock.GetTimestamp() < DueAt)
            return false;
        if (_hour is not { } hour || _clock.GetUtcNow() >= hour)
            return true;
        DueAt = AtHour(hour);
        return false;
    }

    /// <summary>
    /// Writes down what no run will say soon: its next hour, so that a later leader makes up for it if nobody leads then, and that it does
    /// not run any more.
    /// </summary>
    public async Task BeginAsync(CancellationToken stopping)
    {
        if (IsDue() || (!_isAmended && (_hour is null || _state.NextRun == _hour)))
            return;
        _state = _state with { Schedule = Job.Schedule.ToString(), NextRun = _hour ?? WallOf(DueAt) };
        await _notes.WriteResultAsync(_state, _runs, DueAt, stopping);
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        Begins(_held);
        var leave = await _run.EnterAsync(stopping);
        try
        {
            _isAskedFor = false;
            var schedule = Job.Schedule;
            var (startedAt, now) = (_clock.GetTimestamp(), _clock.GetUtcNow());
            var next = NextAfter(schedule, startedAt, now);
            var running = _state with
            {
                Schedule = schedule.ToString(),
                State = "running",
                LastRun = now,
                NextRun = next.Hour ?? WallOf(next.At),
                LastTerm = _held.Token,
                LastNode = _held.Term.Candidate.NodeId,
                LastError = null,
                Progress = null,
            };
            await _notes.TryWriteAsync(running);
            var end = await _run.RunAsync(_held, progress => _notes.ReportAsync(running, progress), stopping);
            Plan(end.Outcome, end.Took, next);
            _state = After(running, end, schedule);
            if (end.Outcome != JobRun.Skipped)
                Remember(running, end);
            await _notes.WriteResultAsync(_state, _runs, DueAt, stopping);
            _run.Tell(_state with { LastRuns = [.. _runs] });
        }
        finally
        {
            leave();
        }
    }

    /// <summary>What the run left; <see cref="DueAt"/> is that of the next one.</summary>
    private JobState After(JobState running, JobEnd end, JobSchedule schedule)
    {
        var next = _hour ?? WallOf(DueAt);
        return end.Outcome switch
        {
            JobRun.Skipped => _state with { Schedule = running.Schedule, State = $"skipped: {end.Text}", NextRun = next, Interrupted = 0 },
            JobRun.Stopped when schedule.IsWhileLeading => running.Ended(end.Took) with { State = "waiting", NextRun = null, Interrupted = 0 },
            JobRun.Stopped => running with { State = "waiting", NextRun = _clock.GetUtcNow(), Interrupted = running.Interrupted + 1 },
            JobRun.Failed => running.Ended(end.Took) with
            {
                State = "failed",
                NextRun = next,
                LastError = Cut(end.Text!, JobState.LongestError),
                Interrupted = 0,
            },
            _ => running.Ended(end.Took) with
            {
                State = schedule.Version is null ? "waiting" : "done",
                NextRun = next,
                DoneVersion = schedule.Version,
                Interrupted = 0,
            },
        };
    }

    private void Plan(string outcome, TimeSpan took, (long At, DateTimeOffset? Hour) next)
    {
        (DueAt, _hour) = next;
        _regularAt = next.At;
        // A service has nothing to return for while its node leads.
        if (outcome != JobRun.Failed && !(outcome == JobRun.Done && Job.Schedule.IsWhileLeading))
            _failures = 0;
        else
            _failures = took > Job.Retry.LongestPause ? 1 : _failures + 1;
        if (_failures == 0)
            return;
        if (Retry(_failures) is var again && again < next.At)
            (DueAt, _hour) = (again, null);
        else
            _failures = 0;
    }

    private long Retry(int failures) => Job.Retry.PauseAfter(failures) is { } pause ? _clock.After(pause) : long.MaxValue;

    /// <summary>By the schedule alone, from what the last leader left.</summary>
    private (long At, DateTimeOffset? Hour) Regular(JobSchedule schedule)
    {
        var now = _clock.GetUtcNow();
        // Of an interrupted run it is when that was interrupted.
        var planned = _state.Interrupted == 0 && _state.Schedule == schedule.ToString() ? _state.NextRun : null;
        if (schedule.Expression is not null)
            return (planned ?? schedule.NextAfter(now)) is { } hour ? (AtHour(hour), hour) : (long.MaxValue, null);
        // What was skipped may be possible here.
        if (_state.State is not ("waiting" or "failed"))
            planned = null;
        if (schedule.Period is not { } period)
            return (_state.Interrupted == 0 ? _clock.GetTimestamp() : long.MaxValue, null);
        if ((planned ?? _state.LastRun + period) is not { } due)
            return (_clock.GetTimestamp(), null);
        // One in the far future (another node's clock is ahead) costs at most one period.
        return (_clock.After(due < now ? TimeSpan.Zero : due - now > period ? period : due - now), null);
    }

    /// <summary>
    /// A period counts from when the run was due, so that lateness does not add up. One that began later than half a period
    /// counts from there: two runs are never closer to each other than that.
    /// </summary>
    private (long At, DateTimeOffset? Hour) NextAfter(JobSchedule schedule, long startedAt, DateTimeOffset now)
    {
        if (schedule.Expression is not null)
            return schedule.NextAfter(now) is { } hour ? (AtHour(hour), hour) : (long.MaxValue, null);
        if (schedule.Period is not { } period)
            return (long.MaxValue, null);
        // Tried again, made up for or asked for, it runs once more, and its schedule stays.
        if (startedAt < _regularAt)
            return (_regularAt, null);
        var length = period.ToTicksOf(_clock);
        return ((startedAt - _regularAt < length / 2 ? _regularAt : startedAt) + length, null);
    }

    private long AtHour(DateTimeOffset hour)
    {
        var left = hour - _clock.GetUtcNow();
        return _clock.After(left < TimeSpan.Zero ? TimeSpan.Zero : left > LongestBelief ? LongestBelief : left);
    }

    private DateTimeOffset? WallOf(long timestamp) => timestamp == long.MaxValue
        ? null
        : _clock.GetUtcNow() + TimeSpan.FromSeconds((timestamp - _clock.GetTimestamp()) / (double)_clock.TimestampFrequency);

    /// <summary>Its leader did not live to write how it ended. A service that ran for long was not what ended it.</summary>
    private void TakeAsInterrupted()
    {
        var ranForLong = Job.Schedule.IsWhileLeading && _clock.GetUtcNow() - _state.LastRun > Job.Retry.LongestPause;
        _isAmended = true;
        _state = _state with { State = "waiting", Interrupted = ranForLong ? 1 : _state.Interrupted + 1 };
        if (_state is { LastRun: { } started, LastNode: { } node })
            Remember(new PastRun { Started = started, Node = node, Term = _state.LastTerm, Outcome = "interrupted" });
    }

    private void Remember(JobState running, JobEnd end) => Remember(new PastRun
    {
        Started = running.LastRun!.Value,
        Node = running.LastNode!,
        Term = running.LastTerm,
        Version = Job.Schedule.Version,
        Outcome = end.Outcome != JobRun.Stopped ? end.Outcome : Job.Schedule.IsWhileLeading ? end.Outcome : "interrupted",
        DurationMs = Math.Round(end.Took.TotalMilliseconds, 3),
        Error = end.Text is { } error ? Cut(error, PastRun.LongestError) : null,
    });

    private void Remember(PastRun run)
    {
        _runs.Add(run);
        _runs.RemoveRange(0, Math.Max(0, _runs.Count - PastRun.Kept));
    }

    /// <summary>A message may quote all that it complains of, and a ledger has no room for that.</summary>
    private static string Cut(string message, int longest)
    {
        var text = message.ReplaceLineEndings(" ");
        if (text.Length <= longest)
            return text;
        var end = longest - 1;
        return $"{text[..(char.IsHighSurrogate(text[end - 1]) ? end - 1 : end)]}…";
    }
}
