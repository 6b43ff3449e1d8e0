using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.UpgradeNode;

/// <summary>The jobs and partitioned work of every node. Each run prints an event.</summary>
internal static class Workload
{
    public const string Election = "shop";

    /// <summary>A periodic job that is never paused. Its runs show that a leader is scheduling jobs.</summary>
    public const string TickJob = "tick";

    /// <summary>A job with the period of <see cref="TickJob"/>, for pausing.</summary>
    public const string PausableJob = "pausable";

    public const string OnceJob = "once";

    public const string ManualJob = "manual";

    /// <summary>A job that runs on request, once for each of the <see cref="Keys"/>.</summary>
    public const string PartitionedJob = "per-key";

    public const string Service = nameof(CheckpointService);

    public const int PartitionCount = 4;

    public static TimeSpan LeaseDuration { get; } = TimeSpan.FromSeconds(30);

    public static IReadOnlyList<string> Keys { get; } = ["Contoso", "Müller & Söhne"];

    public static void AddJobsTo(ElectionBuilder election)
    {
        var often = JobSchedule.Every(TimeSpan.FromMilliseconds(150));
        election
            .AddLeaderJob(TickJob, often, PrintRunOf(TickJob))
            .AddLeaderJob(PausableJob, often, PrintRunOf(PausableJob))
            .AddLeaderJob(OnceJob, JobSchedule.Once("v1"), PrintRunOf(OnceJob))
            .AddLeaderJob(ManualJob, JobSchedule.Manual, PrintRunOf(ManualJob));
    }

    public static void AddPartitionsTo(ElectionBuilder election)
    {
        election
            .AddPartitionedService<CheckpointService>(PartitionCount, SettleQuickly)
            .AddPartitionedJob(
                PartitionedJob,
                JobSchedule.Manual,
                (_, _) => Task.FromResult<IEnumerable<string>>(Keys),
                PrintRunOf(PartitionedJob),
                SettleQuickly);
    }

    private static void SettleQuickly(PartitionOptions options) =>
        options.SettlingTime = TimeSpan.FromMilliseconds(200);

    private static Func<JobContext, CancellationToken, Task> PrintRunOf(string job) => (context, _) =>
    {
        new NodeEvent(NodeEventKind.JobRan, job, context.Term, context.Partition?.Key).Print();
        return Task.CompletedTask;
    };
}
