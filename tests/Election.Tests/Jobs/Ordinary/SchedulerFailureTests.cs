using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests exceptions that are thrown around a job, here by a trace listener.</summary>
public sealed class SchedulerFailureTests
{
    // Listeners see the spans of all tests.
    private readonly string _job = $"job-{Guid.NewGuid():N}";
    private int _runs;

    [Fact]
    public void A_run_that_could_not_start_has_failed_and_is_retried() => Deployment.Run(async cluster =>
    {
        var failures = 2;
        using var listener = Listen(onStart: () => _ = failures-- > 0 ? throw new IOException("No room.") : 0);
        var replica = await cluster.StartAsync(election => Add(election, JobSchedule.Every(TimeSpan.FromMinutes(1))));

        await cluster.DelayAsync(100);

        var first = (await replica.StateAsync(_job))!.LastRuns[0];
        Assert.Equal((2, "done", 2, "No room."), (_runs, first.Outcome, first.Retries, first.FirstError));
        Assert.Single(replica.Log, line => line.Contains($"'{_job}' failed, and restarts in 1 s"));
        Assert.Single(replica.Log, line => line.Contains($"'{_job}' failed, and restarts in 2 s"));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public void A_success_is_recorded_and_not_repeated_even_if_the_host_stops_before_the_restart(int stopAfter) =>
        Deployment.Run(async cluster =>
        {
            using var listener = Listen(onStop: () => throw new IOException("No room."));
            var old = await cluster.StartAsync(election => Add(election, JobSchedule.Once("v1")));
            await cluster.DelayAsync(stopAfter);

            await cluster.StopAsync(old);
            var next = await cluster.StartAsync(election => Add(election, JobSchedule.Once("v1")));
            await cluster.DelayAsync(10);

            Assert.Equal((1, LeaderJobStatus.Done), (_runs, (await next.StateAsync(_job))!.Status));
            Assert.Single(old.Log, line => line.Contains($"the scheduler of '{_job}' failed"));
        });

    private void Add(ElectionBuilder election, JobSchedule schedule) =>
        election.AddLeaderJob(_job, schedule, (_, _) => Task.FromResult(++_runs));

    private ActivityListener Listen(Action? onStart = null, Action? onStop = null)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name.StartsWith("AspireElection", StringComparison.Ordinal),
            Sample = (ref ActivityCreationOptions<ActivityContext> span) =>
            {
                if (span.Name != $"job {_job}")
                    return ActivitySamplingResult.None;

                onStart?.Invoke();
                return ActivitySamplingResult.AllData;
            },
            ActivityStopped = span =>
            {
                if (span.OperationName == $"job {_job}")
                    onStop?.Invoke();
            },
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }
}
