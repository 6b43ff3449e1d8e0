using AspireElection.Hosting;
using AspireElection.Testing;
using AspireElection.Tests.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Hosting;

/// <summary>Tests an application in which several modules register parts of one election.</summary>
public sealed class ModuleTests
{
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);

    [Fact]
    public void Calls_with_one_name_add_to_one_election_and_their_options_apply_in_order()
    {
        _builder.AddElection("shop", options => options.NodeId = "first").UseInProcess();
        _builder.Services.AddElection("shop", options => options.NodeId += "-second");
        using var host = _builder.Build();

        Assert.Single(host.Services.GetRequiredService<Elections>().Candidates);
        var options = host.Services.GetRequiredService<IOptionsMonitor<ElectionOptions>>();
        Assert.Equal("first-second", options.Get("shop").NodeId);
    }

    [Fact]
    public async Task A_TestElection_replaces_a_store_that_is_registered_after_it()
    {
        await using var test = new TestElection();
        _builder.Services.AddKeyedSingleton<IElectionStore>("shop", test);
        _builder.AddElection("shop").UseStore(_ => throw new InvalidOperationException("There is no server."));
        using var host = _builder.Build();

        await LeadAsync(host, test);

        Assert.True(host.GetElection("shop").IsLeader);
        await host.StopAsync(CancellationToken.None);
    }

    [Fact]
    public async Task A_new_leader_names_the_services_of_all_modules_in_one_log_line()
    {
        using var log = new CapturingLogger(LogLevel.Information);
        await using var test = new TestElection();
        _builder.Logging.AddProvider(log);
        _builder.AddElection("shop").UseStore(test).AddHostedService<IdleService>("Invoices");
        _builder.AddElection("shop").AddHostedService<IdleService>("Mail");
        using var host = _builder.Build();

        await LeadAsync(host, test);
        await host.StopAsync(CancellationToken.None);

        var line = Assert.Single(log.Lines, line => line.Contains(": Invoices", StringComparison.Ordinal));
        Assert.EndsWith(": Invoices, Mail", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("direct module", "IdleService")]
    [InlineData("module direct direct module", "IdleService")]
    [InlineData("factory module", "IdleService")]
    [InlineData("module factory", "IdleService")]
    [InlineData("named module", "Mail")]
    [InlineData("module named", "Mail")]
    [InlineData("module named direct", "IdleService Mail")]
    [InlineData("named-factory module", "IdleService Mail")]
    [InlineData("module named-factory", "IdleService Mail")]
    public async Task A_module_adds_no_second_instance_of_a_directly_registered_service(string calls, string expected)
    {
        await using var test = new TestElection();
        var election = _builder.AddElection("shop").UseStore(test);
        foreach (var call in calls.Split(' '))
        {
            _ = call switch
            {
                "direct" => election.AddHostedService<IdleService>(),
                "named" => election.AddHostedService<IdleService>("Mail"),
                "factory" => election.AddHostedService(_ => new IdleService()),
                "named-factory" => election.AddHostedService(_ => new IdleService(), "Mail"),
                _ => election.AddHostedServices(services => services.AddHostedService<IdleService>()),
            };
        }

        using var host = _builder.Build();
        await LeadAsync(host, test);

        var jobs = await host.GetElection("shop").GetJobsAsync();
        Assert.Equal(expected.Split(' '), jobs.Select(job => job.Job).Order(StringComparer.Ordinal));
        Assert.Empty(host.Services.GetServices<IHostedService>().OfType<IdleService>());
        await host.StopAsync(CancellationToken.None);
    }

    [Theory]
    [InlineData(Timeout.Infinite, Timeout.Infinite)]
    [InlineData(1_000, 9_000)]
    [InlineData(60_000, 60_000)]
    public void An_election_never_shortens_the_shutdown_timeout(int configuredMs, int expectedMs)
    {
        var configured = TimeSpan.FromMilliseconds(configuredMs);
        _builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = configured);
        _builder.AddElection("shop").UseInProcess();
        using var host = _builder.Build();

        var timeout = host.Services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;

        Assert.Equal(TimeSpan.FromMilliseconds(expectedMs), timeout);
    }

    private static async Task LeadAsync(IHost host, TestElection test)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        await host.StartAsync(timeout.Token);
        await test.LeadAsync(host.GetElection("shop"), timeout.Token);
    }

    private sealed class IdleService : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
