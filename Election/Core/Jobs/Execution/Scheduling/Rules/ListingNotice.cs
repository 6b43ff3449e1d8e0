using static System.FormattableString;

namespace AspireElection.Jobs;

/// <summary>Occurrences that the rules have listed although they were to run, and no run has ended.</summary>
/// <param name="Cause">Why they do not run by themselves.</param>
/// <param name="First">The earliest of them.</param>
/// <param name="Last">The latest of them.</param>
/// <param name="Count">Their number.</param>
internal sealed record ListingNotice(ListingCause Cause, DateTimeOffset First, DateTimeOffset Last, long Count)
{
    public string Text => Invariant($"Unfinished runs from {First:u} through {Last:u}: {Count}. ") + Cause switch
    {
        ListingCause.ReturnedLate =>
            "The key source has returned this key or its times only after they were due. Retry or dismiss them. " +
            "For an import, set the key's Begins to the time of the import.",
        ListingCause.OutsideKeyTimes =>
            "They were owed, but are outside the key's new times. Dismiss them, or correct the times and retry them.",
        ListingCause.BecameDaily =>
            "They were owed when the schedule became daily, and would repeat a date. Retry or dismiss them.",
        _ => Invariant($"The job owes more than {OccurrenceSet.MaxRanges} separate ranges, so these are no longer ") +
            "retried. Fix the failures, and then retry them.",
    };
}

internal enum ListingCause
{
    ReturnedLate,
    OutsideKeyTimes,
    BecameDaily,
    TooManyRanges,
}
