using AspireElection.Jobs;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Ordinary;

public sealed class CommandCostTests
{
    [Fact]
    public void A_command_does_not_read_the_records_of_other_jobs() => Deployment.Run(async cluster =>
    {
        var store = new InterceptedStore(cluster.Store);
        var replica = await cluster.StartAsync(
            election =>
            {
                foreach (var job in new[] { "mail", "mail-2", "report" })
                    election.AddLeaderJob(job, JobSchedule.Every(TimeSpan.FromHours(1)), (_, _) => Task.CompletedTask);
            },
            store: store);
        await cluster.DelayAsync(1);
        List<string> keys = [];
        store.OnEntriesRead = entries => keys.AddRange(entries.Keys);

        await replica.Node.RunJobAsync("mail");
        await replica.Node.PauseJobAsync("mail");
        await replica.Node.CancelJobAsync("mail");

        Assert.Contains("jobs/mail", keys);
        Assert.DoesNotContain("jobs/report", keys);
        var jobs = await replica.Node.GetJobsAsync();
        Assert.Equal("mail", Assert.Single(jobs, job => job.IsPaused).Job);
    });
}
