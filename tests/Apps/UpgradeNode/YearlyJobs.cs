using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.UpgradeNode;

/// <summary>Cron jobs whose past occurrences a test requests. Each run prints its key, if any, and its year.</summary>
internal static class YearlyJobs
{
    public const string Flag = "--yearly";
    public const string LeaderJob = "yearly";
    public const string PartitionedJob = "yearly-per-key";
    public const int FailingYear = 2001;

    /// <summary>A job whose first attempt for each occurrence fails.</summary>
    public const string FailingJob = "yearly-failing";

    /// <summary>Gives <see cref="FailingJob"/> a manual schedule.</summary>
    public const string ManualFlag = "--yearly-manual";

    public static void AddTo(ElectionBuilder election, bool isManual)
    {
        var yearly = JobSchedule.Cron("0 0 1 1 *");
        election
            .AddLeaderJob(LeaderJob, yearly, PrintRunOf(LeaderJob))
            .AddLeaderJob(FailingJob, isManual ? JobSchedule.Manual : yearly, FailOnceAsync)
            .AddPartitionedJob(
                PartitionedJob,
                yearly,
                (_, _) => Task.FromResult<IEnumerable<string>>(Workload.Keys),
                PrintRunOf(PartitionedJob),
                options => options.SettlingTime = TimeSpan.FromMilliseconds(200));
    }

    public static DateTimeOffset OccurrenceIn(string year) =>
        new(int.Parse(year, provider: null), 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static Task FailOnceAsync(JobContext context, CancellationToken stopping)
    {
        if (context.Attempt == 1)
            throw new IOException("No route.");

        new NodeEvent(NodeEventKind.JobRan, FailingJob, context.Term, $"{context.ScheduledTime.Year}").Print();
        return Task.CompletedTask;
    }

    private static Func<JobContext, CancellationToken, Task> PrintRunOf(string job) => (context, _) =>
    {
        var year = context.ScheduledTime.Year;
        new NodeEvent(NodeEventKind.JobRan, job, context.Term, $"{context.Partition?.Key} {year}").Print();
        return year == FailingYear ? throw new IOException("No route.") : Task.CompletedTask;
    };
}
