using AspireElection.Resources;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.AppHost;

/// <summary>Tests the application model that <c>WithElection</c> builds, without starting it.</summary>
public sealed class WithElectionTests
{
    private const string RequestCategory = "Microsoft.AspNetCore.Hosting.Diagnostics";

    [Fact]
    public void In_publish_mode_the_model_is_unchanged()
    {
        var (builder, project) = Create("--operation", "publish");
        var before = (builder.Resources.Count, builder.Services.Count, project.Resource.Annotations.Count);

        project.WithElection("shop");

        Assert.True(builder.ExecutionContext.IsPublishMode);
        Assert.Equal(before, (builder.Resources.Count, builder.Services.Count, project.Resource.Annotations.Count));
    }

    [Fact]
    public void A_resource_that_is_not_a_ProjectResource_gets_the_commands_and_keeps_its_type()
    {
        var (builder, _) = Create();

        ExecutableResource worker = builder.AddExecutable("worker", "dotnet", ".").WithElection("shop").Resource;

        Assert.Equal(
            ["resign", "pause-renewals"], worker.Annotations.OfType<ResourceCommandAnnotation>().Select(c => c.Name));
    }

    [Fact]
    public void A_container_only_references_the_store_and_waits_for_it()
    {
        var (builder, _) = Create();
        var store = builder.AddRedis("redis");
        var expected = builder.AddContainer("expected", "shop").WithReference(store).WaitFor(store);
        var container = builder.AddContainer("worker", "shop");
        var before = (builder.Resources.Count, builder.Services.Count);

        container.WithElection("shop", store);

        Assert.Equal(before, (builder.Resources.Count, builder.Services.Count));
        Assert.Equal(
            expected.Resource.Annotations.Select(a => a.GetType()),
            container.Resource.Annotations.Select(a => a.GetType()));
        Assert.Same(store.Resource, Assert.Single(container.Resource.Annotations.OfType<WaitAnnotation>()).Resource);
    }

    [Fact]
    public void The_commands_name_their_election_only_if_the_project_has_several()
    {
        var (builder, project) = Create();

        project.WithElection("shop").WithElection("shop");
        Assert.Equal([("resign", "Resign"), ("pause-renewals", "Pause renewals")], Commands());

        project.WithElection("mail");
        Assert.Equal(
            [
                ("resign", "Resign (shop)"), ("pause-renewals", "Pause renewals (shop)"),
                ("resign-mail", "Resign (mail)"), ("pause-renewals-mail", "Pause renewals (mail)"),
            ],
            Commands());
        Assert.Single(builder.Resources.OfType<ParameterResource>());

        IEnumerable<(string, string)> Commands() =>
            project.Resource.Annotations.OfType<ResourceCommandAnnotation>().Select(c => (c.Name, c.DisplayName));
    }

    [Theory]
    [InlineData("Default", false)]
    [InlineData("Microsoft.AspNetCore", true)]
    [InlineData(RequestCategory, true)]
    public void The_requests_of_the_Aspire_dashboard_are_logged_only_if_their_category_is_configured(
        string configured, bool isLogged)
    {
        var (builder, project) = Create($"--Logging:LogLevel:{configured}=Information");
        project.WithElection("shop");
        using var application = builder.Build();
        // Aspire's other log providers have separate levels, so only the console is tested.
        using var console = new LoggerFactory(
            application.Services.GetServices<ILoggerProvider>().OfType<ConsoleLoggerProvider>(),
            application.Services.GetRequiredService<IOptionsMonitor<LoggerFilterOptions>>());

        var logger = console.CreateLogger(RequestCategory);

        Assert.Equal(isLogged, logger.IsEnabled(LogLevel.Information));
        Assert.True(logger.IsEnabled(LogLevel.Warning));
    }

    [Fact]
    public void A_row_has_a_valid_name_that_no_resource_replica_or_other_row_has()
    {
        var names = new RowNames([Create().Item2.WithReplicas(2).Resource]);
        string[] jobs = ["API", "api-2", "a.b", "a_b", "a-b", "7_", new('x', 128)];

        Assert.Equal(
            ["shop-API", "shop-api-2", "a-b", "shop-a-b", "shop-a-b-2", "job-7", new('x', 58)],
            jobs.Select(job => names.Take(job, $"shop-{job}")));
    }

    [Theory]
    [InlineData(false, HealthStatus.Healthy)]
    [InlineData(true, HealthStatus.Unhealthy)]
    public async Task Only_a_project_that_has_reported_pending_migrations_holds_back_others_for_a_minute(
        bool hasReported, HealthStatus expected)
    {
        var clock = new FakeTimeProvider();
        var check = new MigrationsCheck(clock);
        Assert.Equal(HealthStatus.Unhealthy, (await check.CheckHealthAsync(new(), default)).Status);

        if (hasReported)
            check.OnReported("api-1", "pending");
        check.OnDisconnected("api-1");
        clock.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(expected, (await check.CheckHealthAsync(new(), default)).Status);
    }

    private static (IDistributedApplicationBuilder, IResourceBuilder<ProjectResource>) Create(params string[] args)
    {
        var builder = DistributedApplication.CreateBuilder(
            new DistributedApplicationOptions { Args = args, DisableDashboard = true });
        return (builder, builder.AddResource(new ProjectResource("api")));
    }
}
