namespace AspireElection.Partitions;

/// <summary>The durations of a partitioned service, derived from those of its election.</summary>
internal sealed class PartitionTimes(ElectionDurations election, PartitionOptions options)
{
    public TimeSpan LeaseDuration => election.LeaseDuration;

    /// <summary>How often a node reports its partitions, and so learns of the other nodes and of a new plan.</summary>
    public TimeSpan Tick => election.RetryPeriod / 2;

    /// <summary>The tick just after a node has joined or left, when new successors have to join their queues.</summary>
    public TimeSpan FastTick => Tick / 4;

    /// <summary>How long the fast tick lasts after such a change.</summary>
    public TimeSpan FastPeriod => Tick * 2;

    /// <summary>The time between two waves of handovers on a stopping node.</summary>
    public TimeSpan WaveInterval => TimeSpan.FromSeconds(Math.Min(Tick.TotalSeconds, 1) / 10);

    /// <summary>The least time between two reports, so that a burst of changes becomes a few requests.</summary>
    public TimeSpan MinTick => Tick / 20;

    /// <summary>How long a node may go without a report before it gets no more partitions.</summary>
    public TimeSpan ReportTimeout => Tick * 4;

    /// <summary>
    /// How long the first plan waits, so that it covers the nodes that started together, or that survived a loss of the
    /// store's data.
    /// </summary>
    public TimeSpan FirstPlanDelay => Tick * 1.25;

    /// <summary>How often the plan is read although no node has reported a newer one.</summary>
    public TimeSpan PlanReadPeriod => Tick * 5;

    public TimeSpan SettlingTime => options.SettlingTime ?? election.RetryPeriod * 2;

    /// <summary>The longest that a node in a crash loop can keep the others from being balanced.</summary>
    public TimeSpan MaxSettlingTime => SettlingTime * 15;

    public TimeSpan KeyRefreshPeriod => options.KeyRefreshPeriod ?? election.LeaseDuration / 2;

    public TimeSpan RequestTimeout => election.MembershipTimeout;
}
