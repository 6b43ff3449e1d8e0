namespace AspireElection.Tests.Faults.Harness;

/// <summary>One term of leadership, as the test observed it from outside the node's process.</summary>
/// <param name="Process">The process that led.</param>
/// <param name="Term">The fencing token of the term.</param>
internal sealed record LeadershipPeriod(string Process, long Term)
{
    /// <summary>
    /// The earlier of the node's "became leader" event and the arrival of its first response as the leader.
    /// </summary>
    public TimeSpan Start { get; set; } = TimeSpan.MaxValue;

    /// <summary>
    /// When the first poll that confirmed the leadership was sent. The node led at that time or slightly later.
    /// </summary>
    public TimeSpan FirstConfirmedAt { get; set; } = TimeSpan.MaxValue;

    /// <summary>
    /// When the last poll that confirmed the leadership was sent. The node certainly had not stepped down before then.
    /// </summary>
    public TimeSpan LastConfirmedAt { get; set; } = TimeSpan.MinValue;

    /// <summary>
    /// When the node reported the loss of leadership or signaled it to its leader work, or null until then.
    /// </summary>
    public TimeSpan? EndedAt { get; set; }

    /// <summary>Whether the node has reported that it is not the leader after it led this term.</summary>
    public bool HasSteppedDown { get; set; }

    /// <summary>Returns how long this leader and the given leader certainly led at the same time.</summary>
    public TimeSpan OverlapWith(LeadershipPeriod other)
    {
        var from = Start > other.Start ? Start : other.Start;
        var to = LastConfirmedAt < other.LastConfirmedAt ? LastConfirmedAt : other.LastConfirmedAt;
        return to > from ? to - from : TimeSpan.Zero;
    }
}
