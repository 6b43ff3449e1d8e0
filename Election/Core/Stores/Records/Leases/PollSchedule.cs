namespace AspireElection.Stores.Records;

/// <summary>How often candidates read the lease, and the waits that follow from that.</summary>
/// <param name="PollPeriod">See <see cref="RecordStoreOptions.PollPeriod"/>.</param>
/// <param name="RetryPeriod">The election's retry period.</param>
/// <param name="LeaseDuration">The election's lease duration.</param>
internal sealed record PollSchedule(TimeSpan PollPeriod, TimeSpan RetryPeriod, TimeSpan LeaseDuration)
{
    /// <summary>
    /// The second candidate polls faster than the rest, because in a rolling deployment it is named as the successor
    /// soon after the previous handover.
    /// </summary>
    private const int SecondCandidateFactor = 4;

    /// <summary>A process reads about this many leases of partitions per poll period.</summary>
    private const int PartitionsPerPoll = 64;

    private static readonly TimeSpan MaxDefaultRetryPeriod = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a released lease is reserved: until the successor has polled, even if it does not know yet that it has
    /// moved to the front of the queue.
    /// </summary>
    public TimeSpan Reservation => PeriodAt(1) + AcquireWindow.GetReservation(LeaseDuration);

    /// <summary>How much longer a candidate waits for each one ahead of it, which may have polled later.</summary>
    public TimeSpan Slot => PeriodAt(0) + (AcquireWindow.GetReservation(LeaseDuration) / 5);

    /// <summary>Creates the schedule of an observer, which knows only the leader's lease duration, if any.</summary>
    public static PollSchedule ForObserver(TimeSpan pollPeriod, TimeSpan? leaseDuration)
    {
        var duration = leaseDuration ?? MaxDefaultRetryPeriod * 5;
        var retryPeriod = Min(duration / 5, MaxDefaultRetryPeriod);
        return new(pollPeriod, retryPeriod > pollPeriod ? retryPeriod : pollPeriod, duration);
    }

    /// <summary>Returns the poll period of a candidate with this many others ahead of it.</summary>
    public TimeSpan PeriodAt(int position) => position switch
    {
        0 => Min(PollPeriod, RetryPeriod),
        1 => Min(PollPeriod * SecondCandidateFactor, RetryPeriod),
        _ => RetryPeriod,
    };

    /// <summary>Returns the poll period of a partition in a process that waits for this many.</summary>
    public TimeSpan PeriodAt(int position, int partitions) =>
        Min(PeriodAt(position) * Math.Max(partitions / PartitionsPerPoll, 1), RetryPeriod);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
