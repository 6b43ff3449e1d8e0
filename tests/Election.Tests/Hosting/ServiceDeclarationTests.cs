using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting;

/// <summary>The registrations of hosted services that fail the host's start, and their valid neighbors.</summary>
public sealed class ServiceDeclarationTests : SimulatedHostTests
{
    [Theory]
    [InlineData("class", "'Timer'", "AddHostedService<Timer>(options")]
    [InlineData("module", "'Timer' (AspireElection.Tests.Hosting.", "AddHostedServices(..., options")]
    [InlineData("untyped factory", "'ServiceDeclarationTests'", "AddHostedServices(..., options")]
    public void A_service_that_is_not_known_to_be_a_BackgroundService_needs_a_declaration(
        string form, string name, string method) => Run(async () =>
    {
        var error = await FailAsync(election => _ = form switch
        {
            "class" => election.AddHostedService<Timer>(),
            "module" => election.AddHostedServices(services => services.AddHostedService<Timer>()),
            _ => election.AddHostedServices(services => services.AddSingleton<IHostedService>(_ => new Reader())),
        });

        string[] expected = [name, method, "StartsOncePerProcess = false", "StartsOncePerProcess = true"];
        Assert.All(expected, text => Assert.Contains(text, error, StringComparison.Ordinal));
    });

    [Theory]
    [InlineData("class")]
    [InlineData("module")]
    [InlineData("guarded module")]
    public void A_service_that_the_host_also_has_fails_the_start(string form) => Run(async () =>
    {
        var error = await FailAsync(election =>
        {
            AddGuarded(election.Services);
            _ = form switch
            {
                "class" => election.AddHostedService<Reader>(),
                "module" => election.AddHostedServices(services => services.AddHostedService<Reader>()),
                _ => election.AddHostedServices(AddGuarded),
            };
        });

        Assert.Contains("Reader is also registered with the host", error, StringComparison.Ordinal);

        static void AddGuarded(IServiceCollection services)
        {
            if (!services.Any(service => service.ServiceType == typeof(Journal)))
                services.AddSingleton<Journal>().AddHostedService<Reader>();
        }
    });

    [Theory]
    [InlineData("declared")]
    [InlineData("declared after its module")]
    [InlineData("typed factory")]
    [InlineData("singleton")]
    [InlineData("partitioned")]
    [InlineData("empty module")]
    [InlineData("module with health checks")]
    public void Other_registrations_start(string form) => Run(async () =>
    {
        await using var replica = new Replica("a", Store, election => _ = form switch
        {
            "declared" => election.AddHostedService<Timer>(Declarations.EndsItsWork),
            "declared after its module" =>
                election.AddHostedServices(s => s.AddHostedService<Timer>())
                    .AddHostedService<Timer>(Declarations.EndsItsWork),
            "typed factory" => election.AddHostedServices(services => services.AddHostedService(_ => new Reader())),
            "singleton" => election.AddHostedService<Reader>().Services.AddSingleton<Reader>().AddElection("shop"),
            "partitioned" => election.AddPartitionedService<Timer>(2),
            "empty module" => election.AddHostedServices(_ => election.Services.AddSingleton<Journal>()),
            _ => election.AddHostedServices(services => services.AddHealthChecks()),
        });

        await replica.StartAsync();

        Assert.Equal(form == "empty module" ? 1 : 0, replica.Host.Services.GetServices<Journal>().Count());
    });

    private async Task<string> FailAsync(Action<ElectionBuilder> add)
    {
        await using var replica = new Replica("a", Store, add);
        return (await Assert.ThrowsAsync<InvalidOperationException>(replica.StartAsync)).Message;
    }

    private sealed class Timer : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Reader : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.Delay(-1, stoppingToken);
    }
}
