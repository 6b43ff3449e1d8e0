using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>A failed occurrence before a successful one. Only the job's list of unfinished runs has it.</summary>
internal sealed class UnfinishedListPart : FixturePart
{
    private const string Job = "statements";

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        var failed = FailedAt(node);
        var schedule = JobSchedule.Cron($"{failed.Second},{failed.Second + 1} {failed.Minute} {failed.Hour} * * *");
        election.AddLeaderJob(Job, schedule, SendAsync, JobRetry.Never);

        Task SendAsync(JobContext context, CancellationToken stopping)
        {
            node.AddRun(Job);
            return context.ScheduledTime == failed ? throw new IOException("The mailbox is full.") : Task.CompletedTask;
        }
    }

    public override Task RecordAsync(FixtureNode leader) => leader.UntilJobAsync(
        Job, "has succeeded after a failure", state => state is { LastSuccess: not null, UnfinishedRuns: [_] });

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded) =>
        Assert.Equal(FailedAt(standby), Assert.Single((await standby.GetJobAsync(Job)).UnfinishedRuns).ScheduledTime);

    public override Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded) =>
        CheckStoredAsync(leader, recorded);

    /// <summary>An even second, so that the next one is in the same minute.</summary>
    private static DateTimeOffset FailedAt(FixtureNode node) => node.CronTime.AddSeconds(-(node.CronTime.Second % 2));
}
