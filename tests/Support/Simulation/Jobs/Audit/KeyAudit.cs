using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Audit;

/// <summary>Applies each <see cref="AuditRule"/> to one key.</summary>
internal sealed class KeyAudit
{
    private const int HistoryLength = 20;

    /// <summary>A result may be lost if a disruption begins within this time after the function has returned.</summary>
    private static readonly TimeSpan RecordingTime = TimeSpan.FromSeconds(2);

    private readonly AuditTrail _trail;
    private readonly string _key;
    private readonly KeyInputs _inputs;
    private readonly KeyCalendar _calendar;
    private readonly Expectations _expected;
    private readonly List<Attempt> _attempts;
    private readonly List<UnfinishedOccurrence> _unfinished;
    private readonly IReadOnlyList<PastRun>? _lastRuns;
    private readonly List<Violation> _violations = [];

    public KeyAudit(AuditTrail trail, string key, JobReading reading)
    {
        _trail = trail;
        _key = key;
        _inputs = new(trail, key);
        _calendar = new(_inputs, trail.Builds[0].From, trail.Now);
        _expected = new(trail, _inputs);
        _attempts = trail.Attempts.FindAll(attempt => attempt.Key == key);
        _unfinished = [.. reading.Unfinished.Where(run => (run.Key ?? AuditTrail.LeaderKey) == key)];
        _lastRuns = reading.LastRuns.GetValueOrDefault(key);
    }

    public List<Violation> Check(DateTimeOffset caughtUpThrough)
    {
        var attempts = _attempts.ToLookup(attempt => _calendar.Find(attempt.Occurrence));
        var unfinished = _unfinished.Where(run => run.SpanStart is null)
            .ToLookup(run => _calendar.Find(run.ScheduledTime));
        // An extra run repeats the last time of the current schedule, even one from before its deployment.
        foreach (var attempt in attempts[null].Where(attempt => !attempt.IsExtra))
            Report(AuditRule.OccurrencesAreScheduled, attempt.Occurrence, "has run, but was never scheduled");
        foreach (var run in unfinished[null])
            Report(AuditRule.OccurrencesAreScheduled, run.ScheduledTime, "is unfinished, but was never scheduled");

        foreach (var slot in _calendar.Slots)
        {
            var own = attempts[slot].Where(attempt => !attempt.IsExtra);
            var account = new Account(slot, [.. own], [.. unfinished[slot]]);
            CheckOneRun(slot, [.. attempts[slot]], account.Unfinished);
            CheckAccounted(account, caughtUpThrough);
            CheckFinished(account);
            CheckExistence(account);
            foreach (var attempt in account.Attempts.Where(attempt => !IsRequested(attempt, account)))
                CheckStartByItself(slot, attempt);
        }

        CheckLateReports(unfinished);
        _attempts.ForEach(CheckSkip);
        return _violations;
    }

    private static string At(Attempt attempt) => $"at {AuditTrail.Format(attempt.Start)}";

    private void CheckOneRun(Slot slot, List<Attempt> attempts, List<UnfinishedOccurrence> unfinished)
    {
        var times = attempts.Select(attempt => attempt.Occurrence).Concat(unfinished.Select(run => run.ScheduledTime));
        if (times.Distinct().Count() > 1 || unfinished.Count > 1)
            Report(AuditRule.DateHasOneRun, slot.First, $"has more than one run: {slot}");
    }

    private void CheckAccounted(Account account, DateTimeOffset caughtUpThrough)
    {
        var slot = account.Slot;
        var isDone = account.Attempts.Exists(attempt => attempt.HasFinished) || FindDismissal(slot) is not null;
        if (isDone || !_expected.MustBeAccounted(slot))
            return;

        var isRunning = account.Attempts.Exists(attempt => attempt.End > _trail.Now);
        var isInSpan = _unfinished.Exists(run => run.SpanStart <= slot.Last && run.ScheduledTime >= slot.First);
        if (!isRunning && !isInSpan && account.Unfinished.Count == 0)
        {
            Report(AuditRule.EveryOccurrenceIsAccounted, slot.First, $"is neither done nor unfinished: {slot}");
            return;
        }

        if (!_expected.MustRunByItself(slot))
            return;

        if (!isRunning && !account.Unfinished.Exists(run => run.IsOwed))
            Report(AuditRule.OwedOccurrencesSucceed, slot.First, "is listed, but should be owed");
        else if (slot.Last <= caughtUpThrough)
            Report(AuditRule.OwedOccurrencesSucceed, slot.First, "is still owed after the time to catch up");
    }

    private void CheckFinished(Account account)
    {
        var slot = account.Slot;
        var finishedAt = account.Attempts.Find(attempt => attempt.HasFinished && WasRecorded(attempt))?.End;
        if (finishedAt is null && FindDismissal(slot) is { } dismissal)
            finishedAt = _inputs.SettledForKey(dismissal.At);

        if (!(finishedAt + RecordingTime < _trail.Now))
            return;

        var later = account.Attempts.FindAll(attempt => attempt.Start >= finishedAt);
        if (later.Exists(attempt => !IsRequested(attempt, account)))
            Report(AuditRule.FinishedRunsStayFinished, slot.First, "has run again by itself");
        else if (later.Count == 0 && account.Unfinished.Count > 0)
            Report(AuditRule.FinishedRunsStayFinished, slot.First, "was finished, and is now unfinished");
    }

    private void CheckExistence(Account account)
    {
        var slot = account.Slot;
        foreach (var attempt in account.Attempts)
        {
            if (!_inputs.MayInclude(attempt.Occurrence, attempt.Start, attempt.Start))
                Report(AuditRule.KeyTimesAreRespected, attempt.Occurrence, $"has run outside the times {At(attempt)}");
        }

        foreach (var time in account.Unfinished.Select(run => run.ScheduledTime))
        {
            if (!_inputs.MayInclude(time, time, Period.Never))
                Report(AuditRule.KeyTimesAreRespected, time, "is unfinished, but was never within the times");
        }

        var exists = account.Unfinished.Count > 0 || account.Attempts.Exists(run => !IsRequested(run, account));
        if (exists && _expected.WasDisabled(slot))
            Report(AuditRule.InactiveTimeHasNoRuns, slot.First, "has a run, but the job was disabled");
        else if (exists && _expected.PrecedesOwing(slot))
            Report(AuditRule.InactiveTimeHasNoRuns, slot.First, "has a run, but the job did not owe it yet");
    }

    private void CheckStartByItself(Slot slot, Attempt attempt)
    {
        var start = attempt.Start;
        if (_expected.FindLateGain(slot) is not null)
            Report(AuditRule.LateOccurrencesWait, attempt.Occurrence, $"was gained late, but has run {At(attempt)}");

        var isDaily = _inputs.Schedules.At(start).All(schedule => schedule.IsAtMostDaily);
        if (isDaily && !slot.IsDate && _inputs.Builds.During(slot.First, start).All(build => build.Owes))
            Report(AuditRule.DenserOccurrencesWait, attempt.Occurrence, $"has run in a daily job {At(attempt)}");

        var isJobPaused =
            _trail.Pauses.Exists(pause => _inputs.SettledForJob(pause.From) < start && start < pause.Until);
        if (isJobPaused || _inputs.IsHeld.At(start).All(isHeld => isHeld))
            Report(AuditRule.PausedWorkWaits, attempt.Occurrence, $"has run in a pause {At(attempt)}");
    }

    private void CheckLateReports(ILookup<Slot?, UnfinishedOccurrence> unfinished)
    {
        var late = _calendar.Slots.Where(slot => unfinished.Contains(slot) && _expected.MustBeAccounted(slot));
        foreach (var slots in late.GroupBy(_expected.FindLateGain))
        {
            // The manual promises no report for the absence of a removed key.
            if (slots.Key is not { } gain || _inputs.Times.Skip(1).Any(times => times.Value is null))
                continue;

            // A crash can lose or repeat a call.
            var isUndisturbed = _trail.IsUndisturbed(gain.From, _inputs.SettledForKey(gain.From));
            if (!isUndisturbed || !_inputs.WasApplied(gain, gain.From))
                continue;

            var reports = _trail.Reports
                .Where(report => report.At >= gain.From && report.At <= gain.Until)
                .Select(report => report.Run)
                .Where(run => run.Key == _key && run.MissedCount > 0 && run.ScheduledTime < gain.From)
                .ToList();
            if (reports.Count == 0 || reports.CountBy(run => run.Error).Any(same => same.Value > 1))
                Report(AuditRule.LateOccurrencesAreReported, slots.Last().First, $"has {reports.Count} reports");
        }
    }

    private void CheckSkip(Attempt attempt)
    {
        if (attempt is not { Outcome: AttemptOutcome.Skipped, IsExtra: false } || _lastRuns is null)
            return;

        // The entry of missed runs has the time of their occurrence, so it says nothing about the history's age.
        // Neither does the first entry, which can be the last scheduled run, however many owed ones have followed.
        var isRetained = _lastRuns.Count < HistoryLength || _lastRuns.Skip(1)
            .Any(run => run.Outcome is "done" or "failed" && run.Started < attempt.Start.AddSeconds(-1));
        var owes = _inputs.Builds.During(attempt.Occurrence, attempt.End).All(build => build.Owes);
        if (!isRetained || !owes || !WasRecorded(attempt) || attempt.End + RecordingTime > _trail.Now)
            return;

        var entries = _lastRuns.Where(run => run.ScheduledTime?.EqualsExact(attempt.Occurrence) == true);
        if (!entries.Any(run => run is { Outcome: "given-up", Error: { } error } && error.Contains(Attempt.SkipReason)))
            Report(AuditRule.SkippedRunsAreRecorded, attempt.Occurrence, "was skipped, but is not in LastRuns");
    }

    private bool WasRecorded(Attempt attempt) => _trail.IsUndisturbed(attempt.End, attempt.End + RecordingTime);

    private OperatorCommand? FindDismissal(Slot slot) => _trail.Commands.Find(command =>
        command.Kind == CommandKind.Dismiss && slot.Times.Any(time => command.Covers(_key, time)));

    /// <summary>Whether an operator may have caused the attempt. Run now covers whichever run follows it.</summary>
    private bool IsRequested(Attempt attempt, Account account) => _trail.Commands.Exists(command =>
        command.At <= attempt.Start && command.Kind switch
        {
            CommandKind.Retry => command.Covers(_key, attempt.Occurrence),
            CommandKind.RunNow => account.Attempts.Exists(run =>
                run.Start >= command.At && run.Start <= _inputs.SettledForKey(command.At)),
            _ => false,
        });

    private void Report(AuditRule rule, DateTimeOffset occurrence, string text) =>
        _violations.Add(new(rule, _key, occurrence, text));

    /// <summary>A slot with the attempts and the unfinished runs that it has.</summary>
    private sealed record Account(Slot Slot, List<Attempt> Attempts, List<UnfinishedOccurrence> Unfinished);
}
