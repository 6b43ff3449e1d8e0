using AspireElection.Jobs;
using AspireElection.Tests.Histories;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Jobs.Rules;

/// <summary>
/// Takes one job through random runs, commands, handovers and crashes. A new term knows only the stored text.
/// </summary>
internal sealed class JobLife
{
    private const int Steps = 150;

    private readonly SeededRandom _random;
    private readonly JobSchedule _schedule;
    private readonly JobRetry _policy;
    private readonly JobContract _contract;
    private readonly HashSet<RunReason> _reasons = [];
    private Moment _now;
    private Commands _commands;
    private JobPlan _plan;

    public JobLife(ulong seed)
    {
        _random = new SeededRandom(seed);
        // The start is near a change of daylight saving time in Europe or America.
        var start = _random.Pick<DateTime>(new(2026, 3, 7), new(2026, 3, 27), new(2026, 10, 23), new(2026, 10, 31));
        _now = new(new DateTimeOffset(start, TimeSpan.Zero) + Duration(1, 200_000), default);
        var zone = _random.Pick("UTC", TimeZones.Berlin, TimeZones.NewYork);
        _schedule = _random.Next(5) switch
        {
            0 => JobSchedule.Manual,
            1 or 2 => JobSchedule.Every(Duration(1, 90 * 86_400)),
            _ => JobSchedule.Cron(_random.Pick("*/10 * * * * *", "*/30 * * * *", "30 2 * * *", "0 2 1 * *"), zone),
        };
        if (_schedule.Expression is not null && _random.NextBool(0.5))
            _schedule = _schedule.StartWithin(Duration(5, 86_400));
        _policy = _random.Pick(
            JobRetry.Default,
            JobRetry.Default,
            JobRetry.Never,
            new JobRetry { MaxRetries = 3, InitialDelay = TimeSpan.FromMinutes(2), MaxDelay = TimeSpan.FromHours(1) });
        _contract = new JobContract($"seed {seed}, {_schedule}", _schedule, _policy, _now.Wall);
        _plan = JobRules.Restore(JobRecord.None.Recover(Definition).History, _schedule, _policy, 0, _commands, _now);
    }

    private JobDefinition Definition => new(
        JobNodes.Once("job", _ => { }) with { Schedule = _schedule }, "jobs", TimeProvider.System, NullLogger.Instance);

    public HashSet<RunReason> Run()
    {
        for (var step = 0; step < Steps; step++)
        {
            _plan = JobRules.Update(_plan, _commands, _now) with { Closed = [] };
            _contract.OnTime(_now.Wall);
            var decision = JobRules.Decide(_plan, _now);
            if (decision.Run is { } reason)
            {
                Execute(reason);
                continue;
            }

            var wait = decision.WaitUntil is { } due ? _now.Until(due) : Duration(1, 40 * 86_400);
            var isInterrupted = decision.WaitUntil is null || _random.NextBool(0.3);
            Advance(isInterrupted ? wait * _random.NextDouble() : wait);
            _contract.OnIdleUntil(_now.Wall);
            if (isInterrupted)
                Interrupt();
        }

        return _reasons;
    }

    private void Execute(RunReason reason)
    {
        _reasons.Add(reason);
        _plan = JobRules.Start(_plan, reason, _now);
        _contract.OnStarted(_now.Wall, _plan.Current!.Time, _plan.Current.Attempts);
        Assert.False(_commands.Cancel?.Covers(_plan.Current.Id) ?? false, "An earlier command cancels a later run.");
        var duration = Duration(0.001, 3 * 3600);
        Advance(duration);
        var outcome = _random.Pick<RunOutcome?>(
            RunOutcome.Done, RunOutcome.Failed, RunOutcome.Failed, RunOutcome.Failed, RunOutcome.Stopped, null, null);
        if (_random.NextBool(0.1))
        {
            Cancel();
            // The command may arrive too late for its run.
            outcome = _random.Pick(RunOutcome.Canceled, RunOutcome.Done);
        }

        if (outcome is { } ended)
            _plan = JobRules.End(_plan, new(ended, duration), _policy, _now);
        _contract.OnEnded(outcome, duration, _now.Wall);
        if (outcome is null or RunOutcome.Stopped)
            ChangeLeader(outcome is null ? "running" : "waiting", interrupted: outcome is null ? 0 : 1);
    }

    private void Interrupt()
    {
        switch (_random.Next(5))
        {
            case 4 when _plan.Current is { IsWaiting: true }:
                Cancel();
                _contract.OnCanceled();
                break;
            case 0:
                _commands = _commands with { Request = _commands.Request + 1, RequestApplies = true };
                _contract.OnRequested();
                break;
            case 1:
                ChangeLeader("waiting", interrupted: 0);
                break;
            default:
                var isPaused = !_commands.IsPaused;
                _commands = _commands with { Pause = new(isPaused, _now.Wall, (_commands.Pause?.Order ?? 0) + 1) };
                _contract.SetPaused(isPaused, _now.Wall);
                break;
        }
    }

    private void Cancel() => _commands = _commands with { Cancel = new(1, RunRequest.Hash(_plan.Current!.Id), "") };

    private void ChangeLeader(string status, int interrupted)
    {
        var saved = PlanConverter.Save(_plan);
        var state = new JobState
        {
            Job = "job",
            Schedule = saved.Schedule!,
            State = status,
            LastRun = _plan.LastRun,
            Interrupted = _plan.Current is { State: RunState.WaitingAfterInterruption } ? 1 : interrupted,
            RunRequest = saved.StartedRequest,
            Plan = saved,
        };
        Dictionary<string, string> entries =
            new() { ["jobs/job"] = state.ToJson(), ["jobs/job/control"] = saved.Control.ToJson() };
        _now = new(_now.Wall + Duration(0.001, 3 * 86_400), Duration(1, 86_400));
        var history = RecordReader.Read(entries, "job").Recover(Definition).History;
        _plan = JobRules.Restore(history, _schedule, _policy, _random.Next(100), _commands, _now);
        _contract.OnTermStarted(_now.Wall);
    }

    private void Advance(TimeSpan time) => _now = new(_now.Wall + time, _now.Uptime + time);

    /// <summary>Each order of magnitude between the limits, in seconds, is equally likely.</summary>
    private TimeSpan Duration(double min, double max) =>
        TimeSpan.FromSeconds(Math.Round(min * Math.Pow(max / min, _random.NextDouble()), 3));
}
