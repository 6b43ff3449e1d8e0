using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting.Exits;

/// <summary>Services that were written for the generic host, under which only a shutdown stops them.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class StoppedServiceTests : ExitTests
{
    private const string Warning = "service 'Worker' called StopApplication";

    private TaskCompletionSource Done { get; } = new();

    [Theory]
    [InlineData("pause", 1)]
    [InlineData("resign", 1)]
    [InlineData("lose the lease", 1)]
    [InlineData("finish", 0)]
    [InlineData("shut down", 0)]
    [InlineData("stop the host", 0)]
    public void A_service_that_stops_the_application_fails_the_process_only_if_the_election_stopped_it(
        string end, int exitCode) => RunNodes(async () =>
    {
        var leader = await RunAsync("a", AddServiceThatStopsApplication);

        await EndAsync(leader, end);
        await Poll.UntilAsync(() => HasStopped(leader), "the host stops");

        Assert.Equal(exitCode, Environment.ExitCode);
        Assert.Equal(exitCode == 1, leader.Log.Any(line => line.Contains(Warning, StringComparison.Ordinal)));
    });

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 1)]
    public void A_pause_and_an_immediate_resume_restart_a_service_once_if_it_has_returned(bool returns, int starts) =>
        RunNodes(async () =>
        {
            var started = 0;
            await RunAsync("a", Add);
            var follower = await RunAsync("b", Add);
            await DelayAsync(5.1);

            await follower.Node.PauseJobAsync(nameof(Worker));
            await follower.Node.ResumeJobAsync(nameof(Worker));
            await DelayAsync(60);

            Assert.Equal(starts, started);

            void Add(ElectionBuilder election) => election.AddHostedService(
                _ => new Worker(ExecuteAsync), options => options.StartsOncePerProcess = false);

            async Task ExecuteAsync(CancellationToken token)
            {
                started++;
                await World.Clock.PauseAsync(returns ? TimeSpan.FromSeconds(3) : Timeout.InfiniteTimeSpan, token);
            }
        });

    [Fact]
    public void A_wait_returns_if_its_job_stops_the_application_as_its_last_action() => RunNodes(async () =>
    {
        var replica = await Build("a", election => election.AddLeaderJob(
            "import", JobSchedule.Once("v1"), async (context, _) =>
            {
                await DelayAsync(20);
                context.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
            })).StartAsync();

        await replica.WaitForAsync("import");

        Assert.Equal((true, 0), (IsStopping(replica), Environment.ExitCode));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_program_that_catches_the_interruption_of_its_migrations_does_not_exit_with_0(bool waitsExplicitly) =>
        RunNodes(async () =>
        {
            var replica = Build("a", election =>
                election.AddMigrations<IServiceProvider>((_, token) => Task.Delay(Timeout.Infinite, token)));
            var wait = waitsExplicitly ? replica.WaitForAsync() : replica.StartAsync();
            await DelayAsync(5);

            LifetimeOf(replica).StopApplication();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait);
            Assert.Equal(1, Environment.ExitCode);
        });

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_step_that_stops_its_host_fails_the_process_only_if_it_interrupts_one(bool isLast, int exitCode) =>
        RunNodes(async () =>
        {
            var replica = Build("a", election =>
            {
                election.AddMigrations<IHostApplicationLifetime>((lifetime, _) =>
                {
                    lifetime.StopApplication();
                    return Task.CompletedTask;
                });
                if (!isLast)
                    election.AddMigrations<IServiceProvider>((_, token) => Task.Delay(Timeout.Infinite, token));
            });

            await Assert.ThrowsAnyAsync<OperationCanceledException>(replica.StartAsync);

            Assert.Equal(exitCode, Environment.ExitCode);
        });

    private void AddServiceThatStopsApplication(ElectionBuilder election) =>
        election.AddHostedService(services => new Worker(async token =>
        {
            await Done.Task.CompletesWithinAsync(Timeout.InfiniteTimeSpan, World.Clock, token);
            services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        }));

    private async Task EndAsync(Replica leader, string end)
    {
        switch (end)
        {
            case "pause":
                await leader.Node.PauseJobAsync(nameof(Worker));
                break;
            case "resign":
                await leader.Node.ResignAsync();
                break;
            case "lose the lease":
                await ExpireAsync(leader);
                break;
            case "finish":
                Done.SetResult();
                break;
            case "shut down":
                LifetimeOf(leader).StopApplication();
                break;
            default:
                await leader.Host.StopAsync();
                break;
        }
    }
}
