namespace AspireElection.Tests.Jobs.Audit;

/// <summary>The rules of the <see cref="Auditor"/>. Each has a mutant that violates it.</summary>
internal enum AuditRule
{
    /// <summary>Each occurrence or date in a key's times has succeeded, is owed or listed, or was given up.</summary>
    EveryOccurrenceIsAccounted,

    /// <summary>A local date of a daily schedule has one <c>Occurrence</c>, in all attempts and listed runs.</summary>
    DateHasOneRun,

    /// <summary>What runs or is listed is an occurrence of a deployed schedule, with the offset of its zone.</summary>
    OccurrencesAreScheduled,

    /// <summary>With unlimited retries, an owed occurrence stays owed until it succeeds, and then has.</summary>
    OwedOccurrencesSucceed,

    /// <summary>What has succeeded or was given up is not listed, and does not run again by itself.</summary>
    FinishedRunsStayFinished,

    /// <summary>Nothing runs outside the key's current times, or is listed that its times never had.</summary>
    KeyTimesAreRespected,

    /// <summary>Nothing runs or is listed for disabled time, or for a late key before the job first owed.</summary>
    InactiveTimeHasNoRuns,

    /// <summary>An occurrence that a key gains after a call without it does not run by itself.</summary>
    LateOccurrencesWait,

    /// <summary><c>OnJobFailed</c> reports the occurrences that a key gains late, once.</summary>
    LateOccurrencesAreReported,

    /// <summary>The owed occurrences of a denser schedule do not run by themselves once the job is daily.</summary>
    DenserOccurrencesWait,

    /// <summary>A skipped run of a job that owes is in its history as given up, with the reason.</summary>
    SkippedRunsAreRecorded,

    /// <summary>A paused job or key, and a key with an unknown zone, starts nothing by itself.</summary>
    PausedWorkWaits,
}

internal sealed record Violation(AuditRule Rule, string Key, DateTimeOffset Occurrence, string Text)
{
    public override string ToString() => $"{Rule}: {Key} {AuditTrail.Format(Occurrence)} {Text}";
}
