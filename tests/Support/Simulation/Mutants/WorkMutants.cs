namespace AspireElection.Tests.Mutants;

/// <summary>Defects of jobs, services and commands, each with the test that must detect it.</summary>
internal static class WorkMutants
{
    private const string Rules = "Core/Jobs/Execution/Scheduling/Rules/JobRules.cs";
    private const string Events = "Core/Jobs/Execution/Scheduling/Rules/JobRules.Events.cs";
    private const string Closing = "Core/Jobs/Execution/Scheduling/Rules/JobRules.Closing.cs";
    private const string Planning = "Core/Jobs/Execution/Scheduling/Rules/JobRules.Planning.cs";
    private const string Requests = "Core/Jobs/Execution/Scheduling/Rules/JobRules.Commands.cs";
    private const string Owing = "Core/Jobs/Execution/Scheduling/Rules/JobRules.Owing.cs";
    private const string Failures = "Core/Jobs/Execution/Scheduling/Rules/FailureState.cs";
    private const string Converter = "Core/Jobs/Execution/Scheduling/Rules/PlanConverter.cs";
    private const string Retry = "Core/Jobs/Model/Schedules/BackoffState.cs";
    private const string Known = "Core/Jobs/Model/Commands/KnownCommands.cs";
    private const string Commands = "Core/Jobs/Model/Commands/Commands.cs";
    private const string Pause = "Core/Jobs/Model/Commands/PauseCommand.cs";
    private const string Instance = "Core/Jobs/Execution/Services/ServiceInstance.cs";
    private const string Runner = "Core/Jobs/Execution/WorkRunner.cs";

    public static IReadOnlyList<TestedMutant> All { get; } =
    [
        InRules("a long cron run is not retried", "a nightly job that fails after a minute waits a day",
            new Edit(
                Events,
                "|| !policy.Allows(backoff.Failures))",
                "|| !policy.Allows(backoff.Failures) || " +
                "(plan.Schedule.Expression is not null && result.Duration.TotalMinutes > 1))")),
        InRules("a missed occurrence is dropped", "a job that was due without a leader does not run",
            new Edit(Converter, "is { } scheduled ?", "is { } scheduled && scheduled > now.Wall ?")),
        InRules("a resume catches up", "runs that were due during the pause start",
            new Edit(Rules, "plan.Schedule.FirstRunFrom(firstSkipped!.Value, resumedAt)", "firstSkipped")),
        InRules("a retry shifts the schedule", "a periodic job drifts with its failures",
            new Edit(
                Events,
                "if (now.HasReached(plan.Scheduled)) plan = AdvanceSchedule",
                "if (plan.Scheduled != null) plan = AdvanceSchedule")),
        InRules("a handover counts as a crash", "a rolling update delays a long job",
            new Edit(Planning, "if (past.CountsAsCrash)", "if (past.WasInterrupted)")),
        InRules("the schedule overrides a crash delay", "a frequent job kills every node in turn",
            new Edit(Events, "is { } held &&", "is { } held && !now.HasReached(plan.Scheduled) &&")),
        InRules("a new term forgets the occurrence", "a repeated run covers another day",
            new Edit(Converter, "past.Plan.Current ?? Infer(", "Infer(")),
        InRules("a retry ignores the window", "a morning job runs at night",
            new Edit(Closing, "repeatAt, WasRequested: false }", "repeatAt, WasRequested: false, Attempts: 0 }")),
        InRules("a cancel covers any run", "an old command drops a later retry",
            new Edit(Closing, "!isOpen || !cancel.Covers(plan.Current!.Id)", "!isOpen")),
        InRules("a slow failure ends the backoff", "a job that times out is retried every second",
            new Edit(Failures, "Backoff.AfterFailure(", "Backoff.AfterServiceFailure(")),
        InSearch("a replaced run is not recorded", "a night is lost without a trace",
            new Edit(Closing, "Backlog = plan.Backlog.List(missed),", "")),
        InSearch("a resume skips what was due before the pause", "a short pause leaves waiting tenants unbilled",
            new Edit(Rules, "hasPassed || suspension.HasEndedByEnabling", "hasPassed || suspension.Until is not null")),
        InSearch("an earlier release's list is ignored", "an upgrade loses a failed night",
            new Edit("Core/Jobs/Model/Records/RecordReader.cs",
                "?? BacklogUpgrade.Convert(record)", "?? Backlog.None")),
        InSearch("a failed owed run is not retried", "a night waits for an operator after one timeout",
            new Edit(Owing, "result.ReturnedLate || !policy.Allows(run.Attempts)", "policy.Allows(run.Attempts)")),
        InSearch("a later occurrence replaces an owed one", "an interrupted night is never billed",
            new Edit(Closing, "run.Time > plan.Backlog.OwedSince", "run.Time < plan.Backlog.OwedSince")),
        new(
            new("a new key begins when it is listed", "a tenant that signs up during an outage is not billed",
                new Edit("Core/Partitions/Planning/KeyPlanner.cs", "Truncate(LastListedAt ?? now)", "Truncate(now)")),
            TestClass.LongWorkHistoriesTests,
            "Many_histories_of_cron_jobs_account_for_every_occurrence"),
        InSearch("a failed retry stays in the queue", "a retry is attempted without end",
            new Edit(Events, "outcome == RunOutcome.Stopped && repeatsInterruption", "repeatsInterruption")),
        InSearch("another version forgets a cancel", "a canceled version starts after a handover to the old build",
            new Edit(Converter, "CanceledVersions = saved.CanceledVersions,", "CanceledVersions = null,")),
        new(
            new("only a very long run ends a backoff", "a consumer that is often disconnected waits five minutes",
                new Edit(
                    Retry,
                    "isStable || duration / MuchLonger >= policy.GetDelay(Level)",
                    "duration > policy.MaxDelay")),
            TestClass.ServiceRestartTests,
            "The_delay_starts_over_after_a_run_that_lasted_much_longer"),
        InHistories("any other request is new", "a stale or restored request runs the job again",
            new Edit(Requests, "commands.Request > requests.Known", "commands.Request != requests.Known"),
            new Edit(Known, "_isRequestLost ? null : _request;", "_request;")),
        InHistories("a canceled run that returns is done", "a deployment leaves a job half finished",
            new Edit("Core/Jobs/Execution/Scheduling/JobAttempt.cs", "MayBeUnfinished ? null : outcome", "outcome")),
        InHistories("a request covers every key", "a tenant that is added later runs an old request",
            new Edit(Commands, "AllKeys => key is not null,", "{ Length: > 0 } => key is not null,")),
        InHistories("a request covers the keys of the plan", "a tenant that was just added is skipped",
            new Edit(
                "Core/Coordination/Commands/JobDirectory.cs",
                "usesPlan = own is null ||",
                "usesPlan = own is null || own.Count == 0 ||")),
        new(
            new("an older pause command applies", "a restore resumes a paused job",
                new Edit(Pause, "isNewer = other.Order > known.Order;", "isNewer = true;")),
            TestClass.PauseOrderTests,
            "A_command_replaces_only_an_older_one"),
        InHistories("a pause does not hold the schedule", "a paused job keeps running",
            new Edit(Events, "due = plan.Control.IsSuspended ?", "due = plan.Control.IsDisabled ?")),
        InHistories("commands are read too seldom", "a pause takes longer than a retry period",
            new Edit("Core/Jobs/Model/Commands/CommandFeed.cs", "RetryPeriod * 0.75", "RetryPeriod * 3")),
        InHistories("a lost lease cancels a service from the pool", "two instances work while the pool is blocked",
            new Edit(
                Instance,
                "Threads.Forward(_start, term.Leadership.Ended)",
                "term.Leadership.Ended.UnsafeRegister(_ => Threads.Start(_start.CancelAsync), null)")),
        InHistories("writes of one term overtake each other", "a checkpoint moves backward",
            new Edit(
                "Core/Jobs/Model/PartitionContext.cs",
                "await Ledger.WriteAsync(Term, CheckpointPrefix",
                "if (value[^1] % 2 == 0) await Ledger.ReadAsync(Term.Election, name, cancellationToken); " +
                "await Ledger.WriteAsync(Term, CheckpointPrefix")),
        new(
            new("partitions do not count crashes", "one partition kills every node in turn",
                new Edit(Runner, "term.Leadership.Succession.WasHandedOver ?", "term.Leadership.Token > 0 ?")),
            TestClass.LongWorkHistoriesTests,
            "A_partition_that_kills_its_process_starts_ever_more_slowly_while_the_others_run"),
        new(
            new("a leader's request covers partitions", "a job that becomes partitioned runs at the deployment",
                new Edit(Commands, "null => key is null,", "null => true,")),
            TestClass.PartitionRequestTests,
            "A_request_that_the_leader_has_served_does_not_run_the_partitions_of_a_later_build"),
        new(
            new("a served request stays open", "deleting a damaged ledger repeats the last request",
                new Edit(Known, "if (isLeader &&", "if (!isLeader && isLeader &&")),
            TestClass.JobCommandTests,
            "A_served_request_is_not_repeated_by_another_node_after_the_jobs_records_were_deleted"),
        new(
            new("a lost lease cancels the cleanup", "a service that honors the token of StopAsync stops nothing",
                new Edit(
                    Instance,
                    "if (WasCalled) {",
                    "if (!term.Leadership.IsTrusted) limit.Cancel(); if (WasCalled) {")),
            TestClass.ServiceTokenTests,
            "A_cleanup_that_the_drain_limit_cancels_is_logged_as_a_failure"),
        new(
            new("a failed service is not reported", "the leader is healthy while the service runs nowhere",
                new Edit("Core/Jobs/Execution/Services/SupervisedService.cs", "Error = error;", "Error = null;")),
            TestClass.ServiceRestartTests,
            "The_leader_is_degraded_while_a_service_cannot_start"),
    ];

    private static TestedMutant InRules(string name, string reason, params Edit[] edits) => new(
        new(name, reason, edits),
        TestClass.LongJobRulesTests,
        "Every_run_is_due_and_every_due_run_starts_on_time");

    private static TestedMutant InSearch(string name, string reason, params Edit[] edits) => new(
        new(name, reason, edits),
        TestClass.LongExhaustiveRulesTests,
        "Long_random_sequences_of_events_account_for_every_run");

    private static TestedMutant InHistories(string name, string reason, params Edit[] edits) => new(
        new(name, reason, edits),
        TestClass.LongWorkHistoriesTests,
        "The_first_histories_of_work_satisfy_every_invariant");
}
