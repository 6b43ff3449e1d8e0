namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>What can happen to a job. The leader reacts to each event, unless it is busy or waits for a slot.</summary>
internal enum JobEvent
{
    ShortTime,
    NextOccurrence,
    Success,
    Failure,

    /// <summary>The leader stops and records that. There is no leader until one of the next three events.</summary>
    Handover,
    Crash,
    Lead,
    LeadWithOtherSchedule,
    LeadAfterEarlierRelease,
    PauseOrResume,
    Request,
    RetryLatest,
    RetryPrevious,
    Cancel,

    /// <summary>Other partitions or an earlier run-once job begin or cease to hold the job back.</summary>
    FillOrFreeSlots,
}
