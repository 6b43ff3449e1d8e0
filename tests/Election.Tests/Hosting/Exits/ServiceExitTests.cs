using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting.Exits;

/// <summary>Services whose work may continue after they have been stopped.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class ServiceExitTests : ExitTests
{
    [Theory]
    [InlineData(null, "resign", 1)]
    [InlineData(null, "pause", 1)]
    [InlineData(null, "shut down", 0)]
    [InlineData(true, "resign", 1)]
    [InlineData(true, "pause", 1)]
    [InlineData(true, "shut down", 0)]
    public void The_lease_is_kept_until_the_host_has_stopped(bool? startsOnce, string end, int exitCode) =>
        RunNodes(async () =>
        {
            var leader = await RunAsync("a", election =>
            {
                AddSubscriber(election, "a", startsOnce);
                election.Services.AddHostedService(_ => new SlowServer(DelayAsync));
            });
            var follower = await RunAsync("b", _ => { });

            if (end == "shut down")
                LifetimeOf(leader).StopApplication();
            else
                await (end == "pause" ? leader.Node.PauseJobAsync(nameof(Worker)) : leader.Node.ResignAsync());

            await Poll.UntilAsync(() => HasStopped(leader) || follower.Node.IsLeader, "the host stops");
            Assert.Equal((false, exitCode), (follower.Node.IsLeader, Environment.ExitCode));
            await DelayAsync(5);
            Assert.False(follower.Node.IsLeader);
            await UntilLeaderAsync(follower);
        });

    [Theory]
    [InlineData(20, 29, 31)]
    [InlineData(600, 39, 41)]
    public void The_lease_is_renewed_until_the_host_is_disposed_or_for_one_more_shutdown_timeout(
        double disposesAfter, double minGap, double maxGap) => RunNodes(async () =>
    {
        var leader = await Build("a", election => AddSubscriber(election, "a", startsOnce: true)).LeadAsync();
        var follower = await RunAsync("b", _ => { });

        await leader.Host.StopAsync();
        var stoppedAt = World.Clock.GetTimestamp();
        _ = DisposeLaterAsync(leader.Node);
        await DelayAsync(minGap);
        Assert.False(follower.Node.IsLeader);
        await UntilLeaderAsync(follower);

        Assert.InRange(World.Clock.GetElapsedTime(stoppedAt).TotalSeconds, minGap, maxGap);

        async Task DisposeLaterAsync(Candidate node)
        {
            await DelayAsync(disposesAfter);
            await node.DisposeAsync();
        }
    });

    [Fact]
    public void The_successor_reports_an_exit_as_a_handover() => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => AddSubscriber(election, "a", startsOnce: null));
        var follower = await RunAsync("b", _ => { });

        await leader.Node.ResignAsync();
        await UntilLeaderAsync(follower);
        await DelayAsync(5);

        var history = await Store.ReadLogAsync(Replica.Election, History.Transition.Log, default);
        var last = History.Transition.FromJson(history[^1])!;
        Assert.Equal(("b", "resigned"), (last.Node, last.Reason));
        Assert.InRange(last.LeaderlessMs!.Value, 6_000, 11_000);
        AssertNotLogged(follower, "the previous leader");
    });

    [Fact]
    public void A_lost_lease_ends_the_process_of_a_service_that_has_returned() => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => AddSubscriber(election, "a", startsOnce: null));

        await ExpireAsync(leader);
        await DelayAsync(30);

        Assert.Equal((true, 1, 1), (HasStopped(leader), Environment.ExitCode, Journal.Count("a started")));
        AssertLogged(leader, "'Worker' has ended and does not declare StartsOncePerProcess");
    });

    [Fact]
    public void A_service_that_starts_once_ends_the_process_when_it_fails() => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => election.AddHostedService(
            _ => new Worker(_ => Task.FromException(new IOException("The broker is unavailable."))),
            options => options.StartsOncePerProcess = true));

        Assert.Equal((true, 1), (HasStopped(leader), Environment.ExitCode));
    });

    [Theory]
    [InlineData("declared")]
    [InlineData("loop")]
    [InlineData("in process")]
    public void Other_services_restart_in_place(string shape) => RunNodes(async () =>
    {
        var leader = await RunAsync("a", Add, shape == "in process" ? Store : null);

        leader.Node.Standby = true;
        await DelayAsync(1);
        leader.Node.Standby = false;
        await DelayAsync(3);

        Assert.Equal((2, false, 0), (Journal.Count("a started"), IsStopping(leader), Environment.ExitCode));
        Assert.Equal(shape == "in process", leader.Log.Any(line => line.Contains("StartsOncePerProcess")));

        void Add(ElectionBuilder election) =>
            AddSubscriber(election, "a", shape == "declared" ? false : null, loops: shape == "loop");
    });

    [Fact]
    public void A_loop_that_ends_on_ApplicationStopping_hands_over_immediately() => RunNodes(async () =>
    {
        var leader = await Build("a", election => election.AddHostedService(services => new Worker(async _ =>
        {
            var stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
            await Timing.BoundedWait.PauseAsync(World.Clock, Timeout.InfiniteTimeSpan, stopping);
        }))).LeadAsync();
        var follower = await RunAsync("b", _ => { });

        LifetimeOf(leader).StopApplication();
        await DelayAsync(0.1);
        await leader.Host.StopAsync();
        await DelayAsync(1);

        Assert.True(follower.Node.IsLeader);
    });

    [Theory]
    [InlineData(null)]
    [InlineData(true)]
    public void A_host_that_does_not_stop_gives_up_the_lease_after_5_s_and_never_leads_again(bool? startsOnce) =>
        RunNodes(async () =>
        {
            var leader = await Build("a", election => AddSubscriber(election, "a", startsOnce)).LeadAsync();
            var follower = await RunAsync("b", _ => { });

            await leader.Node.ResignAsync();
            await DelayAsync(4.5);
            Assert.False(follower.Node.IsLeader);
            await DelayAsync(1);
            Assert.True(follower.Node.IsLeader);
            await follower.Host.StopAsync();
            await DelayAsync(30);

            AssertLogged(leader, "the host has not begun to stop");
            Assert.Equal(1, Journal.Count("a started"));
        });

    [Theory]
    [InlineData(null)]
    [InlineData(true)]
    public void Setting_standby_in_code_throws_if_it_would_end_the_process(bool? startsOnce) => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => AddSubscriber(election, "a", startsOnce));
        var follower = await RunAsync("b", election => AddSubscriber(election, "b", startsOnce));

        var error = Assert.Throws<InvalidOperationException>(() => leader.Node.Standby = true);
        follower.Node.Standby = true;
        await DelayAsync(10);

        Assert.Contains("'Worker'", error.Message, StringComparison.Ordinal);
        Assert.Equal((true, false, false), (leader.Node.IsLeader, leader.Node.Standby, IsStopping(leader)));
    });

    [Fact]
    public void Standby_from_the_configuration_ends_the_process() => RunNodes(async () =>
    {
        var settings = new ConfigurationBuilder().AddInMemoryCollection().Build();
        var leader = await RunAsync("a", election =>
        {
            election.Services.AddSingleton<IConfiguration>(settings);
            AddSubscriber(election, "a", startsOnce: true);
        });

        settings["AspireElection:Standby"] = "true";
        settings.Reload();
        await DelayAsync(1);

        Assert.Equal((true, 1), (HasStopped(leader), Environment.ExitCode));
    });

    [Theory]
    [InlineData(null, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_build_whose_awaited_job_failed_preempts_again_only_if_the_leader_survives_that(
        bool? startsOnce, bool preemptsAgain) => RunNodes(async () =>
    {
        var loops = startsOnce == true;
        await RunAsync("a", election => AddSubscriber(election, "a", startsOnce, loops));
        var second = await RunAsync("b", election => AddSubscriber(election, "b", startsOnce, loops));
        await RunAsync("c", election => AddSubscriber(election, "c", startsOnce, loops));
        var newBuild = Build("new", election => election.AddJob("backfill", JobSchedule.Once("v1"), () =>
        {
            Journal.Write("attempt");
            throw new IOException("The table is missing.");
        }));
        using var abandon = new CancellationTokenSource();

        var wait = newBuild.Node.WaitForJobAsync("backfill", abandon.Token);
        await DelayAsync(240);

        var terms = Journal.Lines.Count(line => line.EndsWith("started", StringComparison.Ordinal));
        Assert.Equal((preemptsAgain, false), (terms > 2, IsStopping(second)));
        Assert.Contains("attempt", Journal.Lines);
        await abandon.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait);
    });

    private void AddSubscriber(ElectionBuilder election, string node, bool? startsOnce, bool loops = false) =>
        election.AddHostedService(
            services => new Worker(stopping =>
            {
                Journal.Write($"{node} started");
                return loops ? Task.Delay(Timeout.Infinite, stopping) : Task.CompletedTask;
            }),
            options => options.StartsOncePerProcess = startsOnce);

    /// <summary>Imitates a web server that takes longer than a lease duration to finish its requests.</summary>
    private sealed class SlowServer(Func<double, Task> delay) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => delay(15);
    }
}
