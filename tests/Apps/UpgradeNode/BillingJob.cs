using AspireElection.Jobs;

namespace AspireElection.UpgradeNode;

/// <summary>A job whose schedule and behavior a test sets. Each run prints its scheduled time.</summary>
internal sealed class BillingJob : ILeaderJob
{
    public const string JobName = "billing";
    public const string Fails = "fails", Hangs = "hangs";

    private static readonly TimeSpan LongerThanTest = TimeSpan.FromHours(1);

    public static JobSchedule CurrentSchedule { get; private set; } = JobSchedule.Manual;

    public static string? Behavior { get; set; }

    public string Name => JobName;

    public JobSchedule Schedule => CurrentSchedule;

    public JobRetry Retry { get; } = new() { InitialDelay = LongerThanTest, MaxDelay = LongerThanTest };

    /// <param name="seconds">The seconds of each minute, separated by commas.</param>
    public static void ScheduleAt(string seconds) => CurrentSchedule = JobSchedule.Cron($"{seconds} * * * * *");

    public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        // This file is also compiled against releases that lack the property.
        DateTimeOffset time = ((dynamic)context).ScheduledTime;
        var behavior = Behavior;
        new NodeEvent(NodeEventKind.JobRan, JobName, context.Term, $"{time:O}").Print();
        if (behavior == Hangs)
            await Task.Delay(LongerThanTest, stopping);

        return behavior == Fails ? throw new IOException("The bill was refused.") : JobOutcome.Done;
    }
}
