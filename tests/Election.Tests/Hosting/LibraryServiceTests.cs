using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting;

/// <summary>Tests <c>AddHostedServices</c>.</summary>
public sealed class LibraryServiceTests : SimulatedHostTests
{
    private readonly Journal _journal = new();

    [Fact]
    public void Hosted_services_run_in_order_on_the_leader_and_the_rest_stays_in_the_container() => Run(async () =>
    {
        await using var leader = await new Replica("a", Store, Add).LeadAsync();
        await using var follower = await new Replica("b", Store, Add).StartAsync();
        await _journal.UntilAsync("instance started");

        await leader.Node.StopAsync();
        await _journal.UntilAsync("instance started", times: 2);

        Assert.Same(_journal, follower.Host.Services.GetService<Journal>());
        Assert.Equal(
            ["LibraryServiceTests", "Scheduler", "Server", "Server-2", "Server-3"],
            (await follower.Node.GetJobsAsync()).Select(job => job.Job));
        Assert.Equal(
            [
                "class started", "factory started", "untyped started", "singleton started", "instance started",
                "instance stopped", "singleton stopped", "untyped stopped", "factory stopped", "class stopped",
                "untyped disposed", "factory disposed", "class disposed", "class started",
            ],
            _journal.Lines.Take(14));

        void Add(ElectionBuilder election) => election.AddHostedServices(services => services
            .AddSingleton(_journal)
            .AddHostedService<Scheduler>()
            .AddTransient<IHostedService, Server>(_ => new Server("factory", _journal))
            .AddSingleton<IHostedService>(_ => new Server("untyped", _journal))
            .AddSingleton(_ => new Server("singleton", _journal))
            .AddSingleton<IHostedService, Server>(provider => provider.GetRequiredService<Server>())
            .AddSingleton<IHostedService>(new Server("instance", _journal)), Declarations.EndsItsWork);
    });

    [Fact]
    public void A_service_that_two_functions_add_runs_once() => Run(async () =>
    {
        await using var replica = await new Replica("a", Store, election => election
            .AddHostedServices(s => s.AddSingleton(_journal).AddHostedService<Scheduler>(), Declarations.EndsItsWork)
            .AddHostedServices(services => services.AddHostedService<Scheduler>())).LeadAsync();

        await World.DelayAsync(TimeSpan.FromSeconds(5));

        Assert.Equal(["class started"], _journal.Lines);
    });

    [Fact]
    public void A_missing_dependency_fails_host_startup() => Run(async () =>
    {
        await using var replica = new Replica(
            "a", Store, e => e.AddHostedServices(s => s.AddHostedService<Scheduler>(), Declarations.EndsItsWork));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(replica.StartAsync);

        Assert.Contains(nameof(Journal), error.Message, StringComparison.Ordinal);
    });

    private class Server(string name, Journal journal) : IHostedService, IDisposable
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            journal.Write($"{name} started");
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken)
        {
            journal.Write($"{name} stopped");
            return Task.CompletedTask;
        }

        public void Dispose() => journal.Write($"{name} disposed");
    }

    private sealed class Scheduler(Journal journal) : Server("class", journal);
}
