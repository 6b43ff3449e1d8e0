using AspireElection.Jobs;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Jobs.Histories;

namespace AspireElection.Tests.Partitions.Histories;

/// <summary>The application and the environment of a simulated cluster. The seed decides the rest.</summary>
internal sealed record ClusterSetup(ulong Seed, StoreKind Store)
{
    /// <summary>The number of node names. Each start of a node creates a new process.</summary>
    public int MaxNodes { get; init; } = 8;

    /// <summary>The number of partitions of each service, or of keys that its key source lists at first.</summary>
    public int Partitions { get; init; } = 12;

    public int Services { get; init; } = 1;

    public bool HasKeySource { get; init; }

    public int? MaxPerNode { get; init; }

    public TimeSpan? SettlingTime { get; init; }

    /// <summary>Whether the lease duration is the default, instead of one that depends on the seed.</summary>
    public bool HasDefaultLease { get; init; }

    /// <summary>How long a service takes to start, in lease durations.</summary>
    public double StartTime { get; init; }

    /// <summary>The longest that a service takes to stop, in lease durations. The drain limit is 2.</summary>
    public double DrainTime { get; init; } = 0.02;

    /// <summary>Whether the wall clocks of the nodes always agree. Otherwise the seed decides.</summary>
    public bool SynchronizesClocks { get; init; }

    /// <inheritdoc cref="Plan.FailsOverOnDisconnect"/>
    public bool FailsOverOnDisconnect { get; init; }

    /// <summary>If set, each process also has the jobs and services of a <see cref="Application"/>.</summary>
    public JobRetry? JobRetry { get; init; }

    /// <summary>If set, each process also has the <see cref="CronJobs"/>.</summary>
    public JobRetry? CronRetry { get; init; }

    public Plan CreatePlan()
    {
        const long Millisecond = TimeSpan.TicksPerMillisecond;
        var random = new SeededRandom(Seed).Fork((ulong)Store + 200);
        var leaseDuration = JobRetry is null && !HasDefaultLease
            ? TimeSpan.FromSeconds(random.Pick(2, 10, 10))
            : new ElectionOptions().LeaseDuration;
        var wallClocksAgree = random.NextBool(0.5) || SynchronizesClocks;
        var nodes = Enumerable.Range(0, MaxNodes).Select(_ => new NodePlan(
            Priority: 0,
            Rate: random.Between(1.0, 1.095),
            Origin: random.Between(0, 1_000_000_000_000L),
            WallOffset: wallClocksAgree ? 0 : random.Between(-36_000_000_000L, 36_000_000_000L),
            StartsAt: -1,
            WorkStyle.StopsImmediately));
        return new Plan(
            Seed,
            Store,
            WorldMutant.None,
            leaseDuration,
            Margin: null,
            DrainLimit: leaseDuration * 2,
            ServerRate: random.Between(1.0, 1.095),
            BaseLatency: random.Pick(Millisecond / 2, Millisecond, Millisecond * 2, Millisecond * 5),
            Shuffled: random.NextBool(0.5),
            wallClocksAgree,
            [.. nodes],
            Faults: [],
            FaultsEndAt: 0)
        {
            PollPeriod = leaseDuration / random.Pick(10, 25),
            FailsOverOnDisconnect = FailsOverOnDisconnect,
            HasServerTime = random.NextBool(0.5),
        };
    }
}
