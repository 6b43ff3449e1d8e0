using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using static AspireElection.Tests.Jobs.JobNodes;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests the versions and the order of jobs that run once.</summary>
public sealed class OnceJobTests
{
    [Fact]
    public void A_version_of_a_run_once_job_is_not_repeated_after_its_run_has_left_the_run_history() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var versions = Enumerable.Range(1, PastRun.Kept + 5).Select(i => $"v{i}").ToList();
            List<string> runs = [];

            foreach (var version in versions.Concat(versions))
            {
                var node = await nodes.StartLeaderAsync(
                    "node", Once("job", _ => runs.Add(version)) with { Schedule = JobSchedule.Once(version) });
                await world.DelayAsync(TimeSpan.FromSeconds(1));
                await node.StopAsync();
            }

            Assert.Equal(versions, runs);
        });

    [Fact]
    public void The_number_of_completed_versions_remembered_for_a_run_once_job_is_bounded() =>
        Assert.Equal(JobRecord.MaxVersions, JobRecord.Recent(Enumerable.Range(0, 1000).Select(i => $"v{i}")).Count);

    [Fact]
    public void A_run_once_job_waits_for_the_previous_run_once_job_to_succeed_and_periodic_jobs_do_not() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            List<string> runs = [];
            var failsTwice = Once("first", _ =>
            {
                runs.Add("first");
                if (runs.Count(run => run == "first") <= 2)
                    throw new InvalidOperationException("The database is starting.");
            });

            await nodes.StartLeaderAsync(
                "node",
                failsTwice,
                Once("second", _ => runs.Add("second")),
                Every("periodic", 3600, () => runs.Add("periodic")));
            await world.DelayAsync(TimeSpan.FromSeconds(10));

            Assert.Equal(["first", "periodic", "first", "first", "second"], runs);
        });

    [Fact]
    public void A_skipped_run_once_job_does_not_block_the_next_run_once_job() => SimulatedWorld.Run(async world =>
    {
        var ran = false;
        var skipped =
            new TestJob("first", JobSchedule.Once("1"), (_, _) => Task.FromResult(JobOutcome.Skipped("no database")));

        await new JobNodes(world).StartLeaderAsync("node", skipped, Once("second", _ => ran = true));

        await world.UntilAsync(() => ran, TimeSpan.FromSeconds(1), "the second job runs");
    });
}
