using AspireElection.Hosting;
using AspireElection.Tests.Jobs.Ordinary;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Hosting.Exits;

/// <summary>Services whose <c>ExecuteAsync</c> returns before they are stopped.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class ReturnedServiceTests : ExitTests
{
    private const string Option = nameof(HostedServiceOptions.StartsOncePerProcess);

    [Theory]
    [InlineData("external")]
    [InlineData("in process")]
    [InlineData("test")]
    public void An_undeclared_service_is_reported_once_and_degrades_the_health_on_every_store(string kind) =>
        RunNodes(async () =>
        {
            var test = CreateTestElection();
            IElectionStore? store = kind switch { "in process" => Store, "test" => test, _ => null };
            var leader = await RunAsync("a", election => election.AddHostedService(CreateWarmUp), store);
            if (kind == "test")
                await test.LeadAsync(leader.Node);

            await DelayAsync(1000);

            Assert.Single(leader.Log, line => line.Contains(Option, StringComparison.Ordinal));
            Assert.Contains(Option, await Deployment.HealthOfAsync(leader), StringComparison.Ordinal);
            Assert.False(IsStopping(leader));
        });

    [Theory]
    [InlineData("class", "AddHostedService<Worker>(options => options.StartsOncePerProcess = VALUE)")]
    [InlineData("named", "AddHostedService<Worker>(options => options.StartsOncePerProcess = VALUE, \"prices\")")]
    [InlineData("factory", "AddHostedService(..., options => options.StartsOncePerProcess = VALUE)")]
    [InlineData("module", "AddHostedServices(..., options => options.StartsOncePerProcess = VALUE)")]
    public void The_warning_shows_the_call_for_either_answer(string form, string call) => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election =>
        {
            election.Services.AddSingleton<Func<CancellationToken, Task>>(_ => Task.CompletedTask);
            _ = form switch
            {
                "class" => election.AddHostedService<Worker>(),
                "named" => election.AddHostedService<Worker>("prices"),
                "factory" => election.AddHostedService(CreateWarmUp),
                _ => election.AddHostedServices(services => services.AddHostedService<Worker>()),
            };
        });

        AssertLogged(leader, call.Replace("VALUE", "false", StringComparison.Ordinal));
        AssertLogged(leader, call.Replace("VALUE", "true", StringComparison.Ordinal));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_undeclared_service_ends_the_process_before_the_successor_leads(bool isSingleton) =>
        RunNodes(async () =>
        {
            var leader = await RunAsync("a", election =>
            {
                if (isSingleton)
                    election.Services.AddSingleton(CreateWarmUp);

                _ = isSingleton ? election.AddHostedService<Worker>() : election.AddHostedService(CreateWarmUp);
            });
            var follower = await RunAsync("b", _ => { });

            await leader.Node.ResignAsync();
            await Poll.UntilAsync(() => HasStopped(leader) || follower.Node.IsLeader, "the host stops");

            Assert.Equal((false, 1), (follower.Node.IsLeader, Environment.ExitCode));
            AssertLogged(leader, $"'Worker' has ended and does not declare {Option}");
        });

    [Fact]
    public void An_undeclared_service_starts_again_in_a_test() => RunNodes(async () =>
    {
        var test = CreateTestElection();
        var leader = await RunAsync("a", election => election.AddHostedService(CreateWarmUp), test);

        await test.LeadAsync(leader.Node);
        await test.LoseAsync(leader.Node);
        await test.LeadAsync(leader.Node);
        await DelayAsync(10);

        Assert.Equal((2, false, 0), (Journal.Count("started"), IsStopping(leader), Environment.ExitCode));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_declared_service_is_not_reported(bool startsOnce) => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election =>
            election.AddHostedService(CreateWarmUp, options => options.StartsOncePerProcess = startsOnce));
        await DelayAsync(60);

        Assert.Equal("", await Deployment.HealthOfAsync(leader));
        AssertNotLogged(leader, Option);
    });

    [Fact]
    public void A_service_that_declares_false_survives_a_pause_an_outage_standby_and_a_handover() =>
        RunNodes(async () =>
        {
            var leader =
                await RunAsync("a", election => election.AddHostedService(CreateWarmUp, Declarations.EndsItsWork));

            await leader.Node.PauseJobAsync(nameof(Worker));
            await DelayAsync(5);
            await leader.Node.ResumeJobAsync(nameof(Worker));
            await UntilStartedAsync(2);
            await ExpireAsync(leader);
            await UntilStartedAsync(3);
            leader.Node.Standby = true;
            await DelayAsync(5);
            leader.Node.Standby = false;
            await UntilStartedAsync(4);
            await leader.Node.ResignAsync();
            await UntilStartedAsync(5);

            Assert.Equal((false, 0), (IsStopping(leader), Environment.ExitCode));
        });

    [Fact]
    public void A_service_that_declares_false_hands_over_immediately_in_a_deployment() => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => election.AddHostedService(CreateWarmUp, Declarations.EndsItsWork));
        var follower = await RunAsync("b", _ => { });

        LifetimeOf(leader).StopApplication();
        await DelayAsync(0.1);

        Assert.True(follower.Node.IsLeader);
    });

    private async Task UntilStartedAsync(int count)
    {
        await Poll.UntilAsync(() => Journal.Count("started") == count, $"the service has started {count} times");
        await DelayAsync(1);
    }

    private Worker CreateWarmUp(IServiceProvider services) => new(_ =>
    {
        Journal.Write("started");
        return Task.CompletedTask;
    });
}
