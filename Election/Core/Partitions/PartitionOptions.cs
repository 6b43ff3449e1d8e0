using System.Globalization;
using AspireElection.Jobs;

namespace AspireElection.Partitions;

/// <summary>Options for one partitioned service or job. They are validated when the host starts.</summary>
public sealed class PartitionOptions
{
    /// <summary>
    /// Gets or sets the name under which a service's partitions and checkpoints are stored: 1 to 128 characters from
    /// <c>A-Z a-z 0-9 . _ -</c>. The default is the class name. A job has its own name, and must not set this one.
    /// </summary>
    /// <remarks>
    /// A new service without a name is held back if it appears to be a renamed class. Set the old name to continue from
    /// its checkpoints, or the new one to start from the beginning.
    /// </remarks>
    public string? Name { get; set; }

    /// <summary>
    /// Gets or sets the most partitions that this node owns, at least 1. Partitions for which no node has room do not
    /// run. The default is no limit.
    /// </summary>
    public int? MaxPerNode { get; set; }

    /// <summary>
    /// Gets or sets how many partitions of a job may run concurrently on this node, at least 1. The others wait in the
    /// order in which they became due, without a thread. A service must not set it.
    /// </summary>
    /// <remarks>
    /// If it is null, 16 runs execute at a time, with two exceptions. A run that is older than a minute does not count.
    /// A run starts regardless shortly before its <see cref="JobSchedule.StartWithin"/> window closes, or before the
    /// next occurrence if that is at least an hour after its own. A limit that you set has no exceptions.
    /// </remarks>
    public int? MaxConcurrentRuns { get; set; }

    /// <summary>
    /// Gets or sets how long the nodes must stay the same before partitions move to even out the counts, from zero to
    /// 24 hours. A partition without an owner never waits. The default is two retry periods: 4 seconds.
    /// </summary>
    public TimeSpan? SettlingTime { get; set; }

    /// <summary>
    /// Gets or sets how often one node calls the key source, from 10 ms to 24 hours. The default is half the lease
    /// duration: 5 seconds.
    /// </summary>
    public TimeSpan? KeyRefreshPeriod { get; set; }

    /// <summary>
    /// Gets or sets the delays before a service's instance that has thrown is restarted, and how often that happens.
    /// The default is null, which means <see cref="JobRetry.Default"/>. A job has its own policy, and must not set it.
    /// </summary>
    public JobRetry? Retry { get; set; }

    internal IEnumerable<string> Validate()
    {
        if (MaxPerNode < 1)
            yield return Problem(nameof(MaxPerNode), MaxPerNode, "at least 1");
        if (MaxConcurrentRuns < 1)
            yield return Problem(nameof(MaxConcurrentRuns), MaxConcurrentRuns, "at least 1");
        if (SettlingTime < TimeSpan.Zero || SettlingTime > ElectionOptionsValidator.MaxDuration)
            yield return Problem(nameof(SettlingTime), SettlingTime, "from 0 to 24h");
        if (KeyRefreshPeriod < TimeSpan.FromMilliseconds(10) || KeyRefreshPeriod > ElectionOptionsValidator.MaxDuration)
            yield return Problem(nameof(KeyRefreshPeriod), KeyRefreshPeriod, "from 10ms to 24h");

        static string Problem(string setting, object? value, string allowed) =>
            string.Create(CultureInfo.InvariantCulture, $"{setting} is {value}; allowed: {allowed}");
    }
}
