namespace AspireElection.Tests.Mutants;

/// <summary>Typical defects of leader election libraries. A checker or a test must detect each one.</summary>
internal static class CoreMutants
{
    private const string CandidateLoop = "Core/Candidates/Lifetime/CandidateLoop.cs";
    private const string LeaderLoop = "Core/Candidates/Leading/LeaderLoop.cs";
    private const string LeaseRenewer = "Core/Candidates/Leading/LeaseRenewer.cs";
    private const string BackupRenewer = "Core/Candidates/Leading/BackupRenewer.cs";
    private const string Campaign = "Core/Candidates/Campaigning/Campaign.cs";
    private const string TrustWindow = "Core/Candidates/Leading/TrustWindow.cs";
    private const string YieldPolicy = "Core/Candidates/Leading/YieldPolicy.cs";
    private const string Leadership = "Core/Candidates/Leadership.cs";
    private const string LeaseObserver = "Core/Candidates/Following/LeaseObserver.cs";
    private const string JobRules = "Core/Jobs/Execution/Scheduling/Rules/JobRules.Planning.cs";
    private const string RecordDraft = "Core/Jobs/Model/Records/RecordDraft.cs";

    /// <summary>Defects whose effect is within the checkers' bounds, each with the test that detects it.</summary>
    public static IReadOnlyList<TestedMutant> Tested { get; } =
    [
        new(
            new("a doubt waits for the next check of the pool", "a busy leader whose lease is lost steps down late",
                new Edit(LeaderLoop, "_context.Backup?.OnDoubt();", string.Empty)),
            TestClass.BusyLeaderTests,
            "A_starved_leader_verifies_a_doubt_before_the_next_check_of_the_pool"),
    ];

    public static IReadOnlyList<Mutant> All { get; } =
    [
        // The trust window and renewals.
        new("no safety margin", "with clock drift, the lease expires in the store before the trust window ends",
            new Edit(
                "Core/Candidates/Context/ElectionDurations.cs", "=> LeaseDuration - Margin;", "=> LeaseDuration;")),
        new(
            "trust window anchored at the renewal response",
            "a slow renewal extends the window too far; Consul's client and many Redis clients count from the response",
            new Edit(LeaseRenewer, "leadership.Extend(sentAt +", "leadership.Extend(Clock.GetTimestamp() +")),
        new(
            "first trust window anchored at the grant's arrival",
            "the store counts from the request, so a slow grant extends the window beyond the lease",
            new Edit(
                CandidateLoop,
                "new TrustWindow(Clock, grant.AnchoredAt +",
                "new TrustWindow(Clock, Clock.GetTimestamp() +")),
        new("a late grant starts a term", "work and callbacks run for a term whose trust window has already ended",
            new Edit(CandidateLoop, "ResignsBecause is null && leadership.IsTrusted;", "ResignsBecause is null;"),
            new Edit(LeaderLoop, "if (whileLeading.Count > 0 && Leadership.IsTrusted)", "if (whileLeading.Count > 0)")),
        new(
            "observing another leader triggers no renewal",
            "if the store is wiped but stays connected, there are two leaders until the old one next renews",
            new Edit(LeaseObserver, "DoubtIfContradicted(sighting);", string.Empty)),
        new(
            "a renewal with an unknown outcome counts as a success",
            "OrionBeacon: two leaders for 36 s of a 40 s partition",
            new Edit(
                LeaseRenewer,
                "DueAt = Clock.After(Times.RenewPeriod / 4);",
                "leadership.Extend(sentAt + Times.TrustDuration.ToTicksOf(Clock)); DueAt = " +
                "Clock.After(Times.RenewPeriod / 4);")),
        new(
            "a late renewal reopens the trust window",
            "another node may already be the leader when the response arrives",
            new Edit(
                TrustWindow,
                "bool Extend(long newUntil) {",
                "bool Extend(long newUntil) { Volatile.Write(ref _until, newUntil);")),
        new(
            "leader flag cleared by a timer",
            "LeaderElection.Redis: the timer does not run while the process is paused",
            new Edit(Leadership, "IsTrusted => _window.IsOpen;", "IsTrusted => EndedBecause is null;")),
        new(
            "leader flag cleared only by a store response",
            "OrionBeacon: the flag stays set during an outage, after the lease has expired",
            new Edit(Leadership, "IsTrusted => _window.IsOpen;", "IsTrusted => EndedBecause is null;"),
            new Edit(
                LeaderLoop,
                "_context.Threads.WatchDeadline(Leadership, Times.ClockCheckInterval);",
                "GC.KeepAlive(_context.Threads);")),
        new("trust window measured by the wall clock", "setting the clock back extends the window",
            new Edit(
                TrustWindow,
                "private long _until = until;",
                "private readonly long _stamp = clock.GetTimestamp(); " +
                "private readonly DateTimeOffset _wall = clock.GetUtcNow(); private long _until = until; " +
                "private long Shift => Timing.ClockArithmetic.ToTicksOf(clock.GetUtcNow() - _wall, clock) - " +
                "(clock.GetTimestamp() - _stamp);"),
            new Edit(TrustWindow, "? until : long.MinValue", "? until - Shift : long.MinValue"),
            new Edit(TrustWindow, "var now = clock.GetTimestamp();", "var now = clock.GetTimestamp() + Shift;"),
            new Edit(TrustWindow, "bool Extend(long newUntil) {", "bool Extend(long newUntil) { newUntil += Shift;")),
        new(
            "a renewal with an unknown outcome ends the term",
            "a briefly slow store causes a failover, although the leader may retry until its trust window ends",
            new Edit(LeaseRenewer, "DueAt = Clock.After(Times.RenewPeriod / 4);", "leadership.End(LossReason.Lost);")),
        new("renewals have no timeout", "one lost response ends the term, because the renewal is never retried",
            new Edit(
                LeaseRenewer,
                "Times.LeaseDuration, limit.Token).WithTimeout(Timeout.InfiniteTimeSpan, Clock, limit.Token);",
                "Times.LeaseDuration, CancellationToken.None);")),
        new(
            "renewals continue after the step-down",
            "a lease without a leader blocks all candidates for another lease duration",
            new Edit(
                LeaseRenewer,
                "if (!isNeeded || !(leadership.IsTrusted || leadership.EndsWithProcess))",
                "if (!_isInDoubt && Clock.GetTimestamp() < DueAt)")),
        new("a lost term continues", "the leader does not step down when the store reports that the lease is lost",
            new Edit(LeaseRenewer, "if (result == RenewAnswer.Lost)", "if (result == RenewAnswer.Lost && _isInDoubt)")),

        // Backup renewals.
        new("no backup renewals", "a leader whose work fills the thread pool loses its lease, and the work starts over",
            new Edit(BackupRenewer, "await RenewAsync(renew, terms);", "await Task.CompletedTask;")),
        new("a backup renewal is anchored at its response", "a slow one extends the trust window beyond the lease",
            new Edit(BackupRenewer, "ApplyRenewal(sentAt, answer)", "ApplyRenewal(Clock.GetTimestamp(), answer)")),
        new("a failed backup renewal counts as a success", "a busy leader that is cut off never steps down",
            new Edit(
                BackupRenewer,
                "failure = exception;",
                "failure = exception; term.Renewer.ApplyRenewal(sentAt, RenewAnswer.Renewed);")),

        // The end of a term.
        new("the loss is not signaled", "the Lost token is never canceled, so work overlaps with the next leader's",
            new Edit(Leadership, "SignalStop(reason); _lost.Cancel(_threads);", "SignalStop(reason);")),
        new(
            "the trust window's deadline is not watched",
            "the expiry is detected only when a caller checks for it or a renewal returns",
            new Edit(
                LeaderLoop,
                "_context.Threads.WatchDeadline(Leadership, Times.ClockCheckInterval);",
                "GC.KeepAlive(_context.Threads);")),
        new("work is not awaited before the next campaign", "one node runs the same job twice concurrently",
            new Edit(LeaderLoop, "HoldAsync() : AwaitWorkAsync()", "HoldAsync() : Task.CompletedTask")),
        new(
            "lease released before the drain",
            "LeaderElection.Redis and LeaderElection.Postgres: two leaders while the job drains, for 1.1 to 1.5 s",
            new Edit(
                LeaderLoop,
                "using (ElectionTelemetry.StartStep(\"drain\"))",
                "await ReleaseAsync(); using (ElectionTelemetry.StartStep(\"drain\"))")),
        new("lease released before the step-down", "there are two leaders until the release returns",
            new Edit(LeaderLoop, "hasSteppedDown = Leadership.End(reason);", "hasSteppedDown = true;"),
            new Edit(LeaderLoop, "await ReleaseAsync(); } }", "await ReleaseAsync(); } Leadership.End(reason); }")),
        new("no renewals while draining", "the lease expires during a drain that is longer than the lease duration",
            new Edit(LeaderLoop, "Math.Min(Renewer.DueAt, checkAt)", "IsResigning ? checkAt : Renewer.DueAt"),
            new Edit(LeaderLoop, "await Renewer.RenewIfDueAsync(", "if (!IsResigning) await Renewer.RenewIfDueAsync(")),
        new(
            "no release on shutdown",
            "a canceled token also cancels the release, so the successor must wait for the expiry",
            new Edit(LeaderLoop, "if (hasSteppedDown)", "if (hasSteppedDown && reason != LossReason.Stopped)")),
        new("lease released at the drain limit", "the successor starts beside slow work",
            new Edit(LeaderLoop, "_work.HasOverrun ? _work.HandoverDeadline : _work.DrainEndsAt", "_work.DrainEndsAt")),

        // Campaigns.
        new("the first error ends the campaign", "the node silently stops campaigning",
            new Edit(Campaign, "await _pause.NextAsync();", "await PauseAsync(TimeSpan.FromDays(1));")),
        new(
            "a resigned leader campaigns immediately",
            "the node that an operator forced to resign acquires the lease again",
            new Edit(
                CandidateLoop, "await Yielding.HoldOffAsync(_campaign, leadership);", "await Task.CompletedTask;")),
        new(
            "a new campaign forgets the known terms",
            "after the store loses its data, the lease is acquired during the previous leader's trust window",
            new Edit(
                Campaign,
                "candidacy.Saw(_context.StoreTime.ToStore(held));",
                "candidacy.SawToken(held.Leader!.Term);"),
            new Edit(Campaign, "candidacy.Remember([.. observedTerms, .. earlierTerms]);", string.Empty)),
        new("backoff without a maximum delay", "after a long outage, no node reconnects for minutes",
            new Edit("Core/Candidates/Context/Backoff.cs", "if (delay > max)", "if (delay > max * 1000)")),
        new("equal priority preempts", "two candidates with the same priority keep preempting each other",
            new Edit(YieldPolicy, "m.Priority > priority", "m.Priority >= priority")),
        new("no preemption", "a higher-priority candidate waits until the leader fails",
            new Edit(YieldPolicy, "m.Priority > priority", "false")),

        // Observation and fencing tokens.
        new("the observer stops at its first error", "the election page shows a stale leader",
            new Edit(LeaseObserver, "await _pause.NextAsync();", "return;")),
        new("fencing token from a wiped counter", "the counter restarts at 1, so stale writers pass the fence",
            new Edit(
                "Core/Stores/Contracts/Leases/FencingToken.cs",
                "Math.Max(Math.Max(stored, seen) + 1, microseconds > MaxClockMicroseconds ? 0 : microseconds);",
                "stored + 1;")),

        // Jobs.
        new("a run-once job is recorded as done before it runs", "the job is not retried after a crash",
            new Edit(RecordDraft, "LastRun = now,", "LastRun = now, DoneVersion = Plan.Version,")),
        new("a run-once job never runs", "a migration that no node applied goes unnoticed",
            new Edit(JobRules, "succeeded.Contains(version)", "version.Length > 0")),
        new("completed versions are ignored", "every new leader repeats the migration",
            new Edit(JobRules, "succeeded.Contains(version)", "version.Length == 0")),
        new("a failed job counts as done", "a migration that threw an exception is never retried",
            new Edit(RecordDraft, "MaxErrorLength), };", "MaxErrorLength), DoneVersion = Plan.Version };")),
    ];
}
