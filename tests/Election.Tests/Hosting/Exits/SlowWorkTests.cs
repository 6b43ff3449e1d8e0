using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting.Exits;

/// <summary>Work that does not stop within the drain limit.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class SlowWorkTests : ExitTests
{
    private static readonly JobSchedule Hourly = JobSchedule.Every(TimeSpan.FromHours(1));

    [Theory]
    [InlineData("job")]
    [InlineData("service")]
    [InlineData("function")]
    [InlineData("migration")]
    [InlineData("partition")]
    public void A_shutdown_keeps_the_lease_until_slow_work_has_ended(string kind) => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => Add(election, kind, "a"));
        await Journal.UntilAsync("a began");
        await RunAsync("b", election => Add(election, kind, "b"));

        var stop = leader.Host.StopAsync();
        await DelayAsync(25);
        Assert.Equal(["a began"], Journal.Lines);
        Unblocked.SetResult();
        await DelayAsync(2);

        Assert.Equal(["a began", "a ended", "b began"], Journal.Lines.Take(3));
        Assert.Equal((true, 0), (stop.IsCompleted, Environment.ExitCode));
    });

    [Fact]
    public void A_start_that_is_stopped_keeps_the_migration_lease_until_its_step_has_ended() => RunNodes(async () =>
    {
        var first = Build("a", election => election.AddMigrations<IServiceProvider>((_, _) => WorkAsync("a")));
        var second = Build("b", election => election.AddMigrations<IServiceProvider>((_, _) => WorkAsync("b")));
        var stopped = first.StartAsync();
        await Journal.UntilAsync("a began");
        var started = second.StartAsync();

        LifetimeOf(first).StopApplication();
        await DelayAsync(25);
        Assert.Equal(["a began"], Journal.Lines);
        Unblocked.SetResult();
        await started;

        Assert.Equal(["a began", "a ended", "b began", "b ended"], Journal.Lines);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stopped);
    });

    [Fact]
    public void A_leader_that_resigns_during_a_long_migration_hands_over_and_keeps_running() => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => Add(election, "migration", "a"));
        await Journal.UntilAsync("a began");
        var follower = await RunAsync("b", _ => { });

        _ = leader.Node.ResignAsync();
        await DelayAsync(1);
        Assert.True(follower.Node.IsLeader);
        await DelayAsync(60);

        Assert.False(IsStopping(leader));
    });

    [Theory]
    [InlineData("job")]
    [InlineData("service")]
    [InlineData("function")]
    public void Work_that_outlasts_the_shutdown_timeout_ends_the_process_before_the_lease_moves(string kind) =>
        RunNodes(async () =>
        {
            var leader = await RunAsync("a", election => Add(election, kind, "a"));
            var follower = await RunAsync("b", election => Add(election, kind, "b"));

            _ = leader.Node.ResignAsync();
            await DelayAsync(29);
            Assert.False(IsStopping(leader));
            await DelayAsync(2);

            Assert.Equal((true, 1, false), (HasStopped(leader), Environment.ExitCode, follower.Node.IsLeader));
            AssertLogged(leader, "is still running 30 s after it was canceled");
            await UntilLeaderAsync(follower);
        });

    [Theory]
    [InlineData(10, 10)]
    [InlineData(-0.001, 30)]
    public void The_limit_is_the_shutdown_timeout_or_30_s_if_that_is_infinite(double timeout, int limit) =>
        RunNodes(async () =>
        {
            var leader = await RunAsync("a", election =>
            {
                election.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(timeout));
                Add(election, "job", "a");
            });

            _ = leader.Node.ResignAsync();
            await DelayAsync(limit - 1);
            Assert.False(IsStopping(leader));
            await DelayAsync(2);

            Assert.True(HasStopped(leader));
        });

    [Theory]
    [InlineData("job", false)]
    [InlineData("service", true)]
    [InlineData("function", true)]
    public void After_a_lost_lease_only_a_job_is_left_to_finish(string kind, bool exits) => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => Add(election, kind, "a"));

        await ExpireAsync(leader);
        await DelayAsync(29);
        Assert.False(IsStopping(leader));
        await DelayAsync(60);

        Assert.Equal((exits, exits ? 1 : 0), (HasStopped(leader), Environment.ExitCode));
    });

    [Fact]
    public void Work_that_hangs_in_a_shutdown_leaves_the_other_services_time_to_stop() => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election =>
        {
            election.Services.AddHostedService(_ => new Worker(async stopping =>
            {
                await SimulatedWorld.CancelledAsync(stopping);
                Journal.Write("the web server stops");
            }));
            Add(election, "job", "a");
        });
        var follower = await RunAsync("b", _ => { });

        var stop = leader.Host.StopAsync();
        await DelayAsync(20);

        Assert.Contains("the web server stops", Journal.Lines);
        Assert.Equal((false, false), (stop.IsCompleted, follower.Node.IsLeader));
    });

    [Fact]
    public void A_job_of_an_earlier_term_also_holds_up_a_handover() => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => Add(election, "job", "a"));
        await ExpireAsync(leader);
        await UntilLeaderAsync(leader);
        var follower = await RunAsync("b", election => Add(election, "job", "b"));

        _ = leader.Node.ResignAsync();
        await DelayAsync(20);
        Assert.False(follower.Node.IsLeader);
        Unblocked.SetResult();
        await DelayAsync(1);

        Assert.True(follower.Node.IsLeader);
    });

    [Fact]
    public void A_partition_that_hangs_stays_on_its_node_and_is_reported() => RunNodes(async () =>
    {
        var owner = await RunAsync("a", election => Add(election, "partition", "a"));
        await Journal.UntilAsync("a began");
        await RunAsync("b", election => Add(election, "partition", "b"));

        owner.Node.Standby = true;
        await DelayAsync(120);

        Assert.Equal(["a began"], Journal.Lines);
        Assert.False(IsStopping(owner));
        Assert.Contains("beyond the drain limit", await Deployment.HealthOfAsync(owner), StringComparison.Ordinal);
        Unblocked.SetResult();
        await Journal.UntilAsync("b began");
    });

    [Theory]
    [InlineData("migration")]
    [InlineData("partition")]
    public void A_host_without_a_shutdown_timeout_stops_although_its_work_hangs(string kind) => RunNodes(async () =>
    {
        var owner = await RunAsync("a", election =>
        {
            election.Services.Configure<HostOptions>(host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan);
            Add(election, kind, "a");
        });
        await Journal.UntilAsync("a began");
        await RunAsync("b", election => Add(election, kind, "b"));

        await owner.Host.StopAsync().WaitAsync(TimeSpan.FromSeconds(40), World.Clock);

        Assert.Equal(["a began"], Journal.Lines);
        await Journal.UntilAsync("b began");
    });

    [Theory]
    [InlineData("job")]
    [InlineData("migration")]
    [InlineData("partition")]
    public void Work_that_hangs_keeps_its_lease_after_its_host_has_stopped(string kind) => RunNodes(async () =>
    {
        var owner = await Build("a", election => Add(election, kind, "a")).StartAsync();
        await Journal.UntilAsync("a began");
        await RunAsync("b", election => Add(election, kind, "b"));

        await owner.Host.StopAsync();
        await DelayAsync(28);

        Assert.Equal(["a began"], Journal.Lines);
        await Journal.UntilAsync("b began");
    });

    [Theory]
    [InlineData("resign")]
    [InlineData("dispose")]
    [InlineData("stop")]
    [InlineData("stop the host")]
    public void Work_can_await_the_end_of_its_own_term(string command) => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => election.AddLeaderJob("last", Hourly, async (context, _) =>
        {
            await Unblocked.Task;
            var node = context.Services.GetElection(Replica.Election);
            await (command switch
            {
                "resign" => node.ResignAsync(CancellationToken.None),
                "dispose" => context.Leadership.DisposeAsync().AsTask(),
                "stop" => node.StopAsync(CancellationToken.None),
                _ => context.Services.GetRequiredService<IHost>().StopAsync(CancellationToken.None),
            });
        }));
        var follower = await RunAsync("b", _ => { });

        Unblocked.SetResult();
        await DelayAsync(1);

        Assert.Equal((false, true, 0), (leader.Node.IsLeader, follower.Node.IsLeader, Environment.ExitCode));
    });

    [Fact]
    public void A_result_that_the_store_does_not_accept_holds_up_a_handover_only_briefly() => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => Add(election, "job", "a"));
        var follower = await RunAsync("b", _ => { });
        Server.WriteWaitsFor = (_, token) => Task.Delay(Timeout.Infinite, token);

        Unblocked.SetResult();
        _ = leader.Node.ResignAsync();
        await DelayAsync(5);
        Assert.True(follower.Node.IsLeader);
        await DelayAsync(60);

        Assert.False(IsStopping(leader));
    });

    [Fact]
    public void A_leadership_that_is_never_disposed_does_not_end_the_process() => RunNodes(async () =>
    {
        var leader = await RunAsync("a", _ => { });
        var follower = await RunAsync("b", _ => { });
        await leader.Node.CampaignAsync();

        _ = leader.Node.ResignAsync();
        await DelayAsync(5);

        Assert.Equal((true, false), (follower.Node.IsLeader, IsStopping(leader)));
    });

    private void Add(ElectionBuilder election, string kind, string node)
    {
        switch (kind)
        {
            case "job":
                election.AddLeaderJob("billing", Hourly, (_, _) => WorkAsync(node));
                break;
            case "service":
                election.AddHostedService(_ => new Worker(_ => WorkAsync(node)));
                break;
            case "migration":
                election.ListenFirst().AddMigrations<IServiceProvider>((_, _) => WorkAsync(node));
                break;
            case "partition":
                election.AddPartitionedJob("billing", Hourly, 1, (_, _) => WorkAsync(node));
                break;
            default:
                election.Services.Configure<ElectionOptions>(
                    election.Election, options => options.WhileLeading.Add(_ => WorkAsync(node)));
                break;
        }
    }

    private async Task WorkAsync(string node)
    {
        Journal.Write($"{node} began");
        await Unblocked.Task;
        Journal.Write($"{node} ended");
    }
}
