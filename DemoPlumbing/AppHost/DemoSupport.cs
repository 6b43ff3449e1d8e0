using System.Security.Cryptography;
using AspireElection.DemoPlumbing;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.AppHost;

/// <summary>Adds the conveniences of a demo to the topology that <c>AppHost.cs</c> declares.</summary>
internal static class DemoSupport
{
    public const int InvalidSettingsExitCode = 2;

    private const string WorkerToken = "ELECTION_ADMIN_TOKEN";
    private const string PageToken = "DASHBOARD_ADMIN_TOKEN";

    /// <summary>The projects' environment. Without a launch profile, theirs would be Production.</summary>
    public static string EnvironmentName =>
        Environment.GetEnvironmentVariable("DOTNET_ENVIRONMENT") ??
        Environment.GetEnvironmentVariable("ASPNETCORE_ENVIRONMENT") ?? "Development";

    /// <summary>Configures the AppHost itself. Call it before adding resources.</summary>
    public static IDistributedApplicationBuilder AddDemoDefaults(this IDistributedApplicationBuilder builder)
    {
        StartupErrors.ExitOn(exception =>
            exception is DistributedApplicationException ? new(InvalidSettingsExitCode, exception.Message) : null);
        if (builder.ExecutionContext.IsPublishMode)
            return builder;

        ProxyBypass.Apply();
        builder.UseFreeDashboardPorts();
        builder.SuppressStartupLogs();
        // Otherwise the AppHost would exit while the workers still use its temporary folders and hold their ports.
        builder.Configuration["DcpPublisher:WaitForResourceCleanup"] ??= "true";
        // WithElection gives the workers their token from the configuration.
        foreach (var token in new[] { WorkerToken, PageToken })
        {
            if (string.IsNullOrEmpty(builder.Configuration[token]))
                builder.Configuration[token] = RandomNumberGenerator.GetHexString(32, lowercase: true);
        }

        return builder;
    }

    /// <summary>Adds fixed ports, admin tokens, console output and restarts; or, when publishing, volumes.</summary>
    /// <param name="builder">The builder, with all of its resources.</param>
    /// <param name="flags">The demo's flags.</param>
    /// <param name="worker">The project whose replicas elect a leader.</param>
    /// <param name="page">The project that serves the election page, which can be the worker.</param>
    public static void AddDemoSupport(
        this IDistributedApplicationBuilder builder,
        DemoFlags flags,
        IResourceBuilder<DotnetProjectResource> worker,
        IResourceBuilder<DotnetProjectResource> page)
    {
        if (builder.ExecutionContext.IsPublishMode)
        {
            builder.PrepareToPublish(worker, page);
            return;
        }

        worker.WithLocalDefaults(preferredPort: 5081);
        if (page != worker)
        {
            page.WithLocalDefaults(preferredPort: 5080)
                .WithEnvironment(WorkerToken, builder.AddSecret("admin-token", builder.Configuration[WorkerToken]!));
        }

        var links = new Links(builder, worker.Resource, page.Resource, builder.Configuration[PageToken]!);
        page.WithEnvironment(PageToken, builder.AddSecret("dashboard-admin-token", builder.Configuration[PageToken]!))
            .WithEnvironment("ASPIRE_DASHBOARD_LINK", links.AspireDashboard)
            .WithEnvironment("ASPIRE_WORKER_RESOURCE", worker.Resource.Name);
        builder.Configuration["ELECTION_PAGE_LINK"] ??= links.Page;

        builder.Services.AddHostedService(services => new StartupProgress(services, links, flags.Open));
        builder.Services.AddHostedService(services => new StartupFailures(services, links));
        builder.Services.AddHostedService(services => new ExitedProcesses(services, links));
        builder.DisableHttpsCertificates();
    }

    /// <summary>Adds a parameter whose value the Aspire dashboard hides.</summary>
    public static IResourceBuilder<ParameterResource> AddSecret(
        this IDistributedApplicationBuilder builder, string name, string value) =>
        builder.AddParameter(name, value, secret: true);

    /// <summary>Sets a variable, unless <c>AppHost.cs</c> has set it.</summary>
    public static IResourceBuilder<DotnetProjectResource> WithDefault(
        this IResourceBuilder<DotnetProjectResource> project, string name, object value) =>
        project.WithEnvironment(context => context.EnvironmentVariables.TryAdd(name, value));

    private static IResourceBuilder<DotnetProjectResource> WithLocalDefaults(
        this IResourceBuilder<DotnetProjectResource> project, int preferredPort) => project
        .WithEndpoint(
            "http",
            http => http.Port ??= project.ApplicationBuilder.FixedOrFreePort(project.Resource.Name, preferredPort))
        // A shell may define this variable for another application, whose database the workers would migrate.
        .WithDefault("DATABASE_URL", "")
        // If the Aspire dashboard is down, retries of telemetry exports would delay a worker's exit by 15 s.
        .WithEnvironment("OTEL_DOTNET_EXPERIMENTAL_OTLP_RETRY", "")
        .WithEnvironment(context =>
        {
            if (!context.EnvironmentVariables.ContainsKey("ASPNETCORE_ENVIRONMENT"))
                context.EnvironmentVariables.TryAdd("DOTNET_ENVIRONMENT", EnvironmentName);
        });

    /// <summary>The demo uses only HTTP, so Aspire need not warn that no development certificate is trusted.</summary>
    private static void DisableHttpsCertificates(this IDistributedApplicationBuilder builder)
    {
#pragma warning disable ASPIRECERTIFICATES001 // Aspire has no other way to opt out.
        foreach (var executable in builder.Resources.OfType<ExecutableResource>().Where(IsUndecided))
            builder.CreateResourceBuilder(executable).WithoutHttpsCertificate();
        foreach (var container in builder.Resources.OfType<ContainerResource>().Where(IsUndecided))
            builder.CreateResourceBuilder(container).WithoutHttpsCertificate();

        static bool IsUndecided(IResource resource) => !resource.HasAnnotationOfType<HttpsCertificateAnnotation>();
#pragma warning restore ASPIRECERTIFICATES001
    }
}
