using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Testing;

/// <summary>Asserts directly after each call of <see cref="TestElection"/>, as a user's test does.</summary>
public sealed class TestElectionEffectTests : SimulatedHostTests
{
    [Fact]
    public void Jobs_are_planned_and_services_started_after_LeadAsync_and_stopped_after_LoseAsync() => Run(async () =>
    {
        var (test, service) = (CreateTestElection(), new SlowService(World.Clock));
        await using var replica = await new Replica("a", test, election => election
            .AddMigrations<IServiceProvider>((_, _) => World.DelayAsync(TimeSpan.FromSeconds(1)))
            .AddLeaderJob("seed", JobSchedule.Once("v1"), (_, _) => World.DelayAsync(TimeSpan.FromSeconds(0.1)))
            .AddHostedService(_ => service, Declarations.EndsItsWork)
            .AddJob("cleanup", JobSchedule.Cron("0 2 * * *"), () => { })).StartAsync();

        await test.LeadAsync(replica.Node);
        Assert.NotNull((await replica.StateAsync("cleanup"))?.NextRun);
        Assert.True(service.IsRunning);

        await test.LoseAsync(replica.Node);
        Assert.False(service.IsRunning);
    });

    private sealed class SlowService(TimeProvider clock) : IHostedService
    {
        public bool IsRunning { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken) => SetAsync(true);

        public Task StopAsync(CancellationToken cancellationToken) => SetAsync(false);

        private async Task SetAsync(bool isRunning)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), clock);
            IsRunning = isRunning;
        }
    }
}
