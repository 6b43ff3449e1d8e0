using AspireElection.Tests.Jobs.Audit;

namespace AspireElection.Tests.Mutants;

/// <summary>A mutant, the rule of the auditor that it violates, and a seed of the histories that shows it.</summary>
internal sealed record AuditMutant(AuditRule Rule, ulong Seed, Mutant Mutant);

/// <summary>Defects that lose or repeat an occurrence when a job's schedule or keys change.</summary>
internal static class AuditMutants
{
    private const string Scheduling = "Core/Jobs/Execution/Scheduling/";
    private const string Dates = Scheduling + "Rules/JobRules.Dates.cs";
    private const string Edits = Scheduling + "Rules/JobRules.Edits.cs";
    private const string KeyTimes = Scheduling + "Rules/JobRules.KeyTimes.cs";
    private const string Owing = Scheduling + "Rules/JobRules.Owing.cs";
    private const string Passing = Scheduling + "Rules/JobRules.Passing.cs";

    public static IReadOnlyList<AuditMutant> All { get; } =
    [
        new(AuditRule.OccurrencesAreScheduled, 16, new(
            "an owed run takes the new zone", "a retry after a move bills another date",
            new Edit(Owing, "owed.ToLocal(owed.First)", "plan.Schedule.ToLocal(owed.First)"))),
        new(AuditRule.DateHasOneRun, 16, new(
            "only a success serves a date", "a moved job repeats a run that has committed and then failed",
            new Edit(
                Dates,
                "return occurrence.Date <= served.Date &&",
                "return plan.LastDone >= served && occurrence.Date <= served.Date &&"))),
        new(AuditRule.EveryOccurrenceIsAccounted, 33, new(
            "an edit continues with the next time", "a date whose new time has passed is never billed",
            new Edit(Edits, "counterpart < next && wasEnabled ? counterpart : next", "next"))),
        new(AuditRule.DenserOccurrencesWait, 8, new(
            "a daily job runs what it owed before", "each owed hour bills its date again",
            new Edit(Edits, "plan = ListDenserOccurrences(plan, now);", "{ }"))),
        new(AuditRule.EveryOccurrenceIsAccounted, 4, new(
            "late times gain nothing", "a tenant that is returned or renewed late loses its nights",
            new Edit(KeyTimes, "ListWithNotice(plan, late.Ranges, ListingCause.ReturnedLate)", "plan"))),
        new(AuditRule.LateOccurrencesWait, 4, new(
            "late times are owed", "an import bills the past",
            new Edit(
                KeyTimes,
                "ListWithNotice(plan, late.Ranges, ListingCause.ReturnedLate)",
                "plan with { Backlog = late.Ranges.Aggregate(plan.Backlog, (all, range) => all.Owe(range)) }"))),
        new(AuditRule.LateOccurrencesAreReported, 49, new(
            "late times are listed silently", "no operator learns of a late tenant's nights",
            new Edit(KeyTimes, "ListingCause.ReturnedLate);", "ListingCause.ReturnedLate) with { Notices = [] };"))),
        new(AuditRule.FinishedRunsStayFinished, 11, new(
            "a key forgets when it was scheduled", "a renewal lists nights that were billed",
            new Edit(
                KeyTimes,
                "gained.SelectMany(gap => ListOccurrences(plan, gap))",
                "gained.Take(1).SelectMany(gap => ListOccurrences(plan, gap with { Start = firstOwedAt }))"))),
        new(AuditRule.InactiveTimeHasNoRuns, 1, new(
            "disabled time is owed", "enabling a partitioned job bills the time in which it was off",
            new Edit(Passing, "if (change.At < start || disabledAt >= end)", "if (change.At > disabledAt)"),
            new Edit(Owing, "if (!plan.Owes || enabledAt is not", "if (plan.Owes || enabledAt is not"))),
        new(AuditRule.EveryOccurrenceIsAccounted, 190, new(
            "narrower times drop what a pause owes", "a corrected end hides an unbilled night",
            new Edit(KeyTimes, "if (LosesDueOccurrence(plan, listing))", "if (listing.Begins > listing.Ends)"))),
        new(AuditRule.KeyTimesAreRespected, 190, new(
            "narrower times keep what was owed", "a tenant is billed after its end",
            new Edit(KeyTimes, "return ListWithNotice(plan, lost, ListingCause.OutsideKeyTimes);", "return plan;"))),
        new(AuditRule.EveryOccurrenceIsAccounted, 1049, new(
            "an absence is forgotten unapplied", "a tenant that joins in an outage loses its nights behind a Once job",
            new Edit(
                "Core/Partitions/Planning/AbsenceTracker.cs",
                "absence.IsApplied = HasApplied(record, absence.Listing);",
                "absence.IsApplied = true;"))),
        new(AuditRule.EveryOccurrenceIsAccounted, 428, new(
            "the owing ends without what a pause owes", "removing the option in a pause loses occurrences",
            new Edit(Owing, "plan = plan.Control.IsSuspended ? OweThrough(plan, now.Wall, now) : plan;", ""))),
        new(AuditRule.OwedOccurrencesSucceed, 19, new(
            "retries wait for all first attempts", "a long catch-up overflows the ranges, and gives up failed runs",
            new Edit(Owing, "areBothDue ? !plan.Retries.HasJustRepeated :", "areBothDue ? false :"),
            new Edit(Owing, "var isFull = ranges.Count >= FullRanges;", "var isFull = false;"))),
        new(AuditRule.SkippedRunsAreRecorded, 13, new(
            "a skipped run leaves no trace", "a night is neither billed nor shown anywhere",
            new Edit(
                Scheduling + "JobRecording.cs",
                "draft.Record.WithAttempt(attempt with { Outcome = PastRun.GivenUp })",
                "draft.Record"))),
        new(AuditRule.PausedWorkWaits, 17, new(
            "a key's pause is ignored", "a tenant on hold is billed",
            new Edit(
                "Core/Jobs/Model/Records/JobControlRecord.cs",
                "IsKeyPaused = commands.Listing?.IsPaused == true",
                "IsKeyPaused = false"))),
    ];
}
