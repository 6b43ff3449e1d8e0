using AspireElection.AppHost;
using AspireElection.AppHost.Publishing;

if (args.Contains("--help"))
{
    Console.WriteLine(TopologyOptions.Help);
    return 0;
}

if (!TopologyOptions.TryParse(args, Console.Error, out var options)) return 2;

try
{
    ProxyBypass.Apply();
    var builder = DistributedApplication.CreateBuilder(options.AspireArguments);
    if (builder.ExecutionContext.IsPublishMode) return await builder.PublishAsync(options);

    builder.ValidateInheritedSettings();
    builder.UseFreeDashboardPorts();
    builder.WaitForProcessesOnShutdown();

    var store = await builder.AddStoreAsync(options);
    var admin = new AdminAccess(builder);

    var worker = builder.AddProject<Projects.Workers>("worker", launchProfileName: null)
        .WithPrebuiltAssembly()
        .WithHttpEndpoint(port: builder.FixedOrFreePort("worker", 5081))
        .WithHttpHealthCheck("/health")
        .WithReplicas(options.Replicas)
        .WithStore(store)
        .WithElection(election: null, admin.WorkersParameter, admin.WorkersToken)
        .WithoutTelemetryRetries();

    builder.AddProject<Projects.Dashboard>("dashboard", launchProfileName: null)
        .WithPrebuiltAssembly()
        .WithHttpEndpoint(port: builder.FixedOrFreePort("dashboard", 5080))
        .WithHttpHealthCheck("/health")
        .WithUrlForEndpoint("http", url => url.DisplayText = "Election")
        .WithStore(store)
        .WithReference(worker)
        .WithEnvironment(AdminAccess.WorkersVariable, admin.WorkersParameter)
        .WithEnvironment(AdminAccess.PageVariable, admin.PageParameter)
        .WithAspireLinks()
        .WithoutTelemetryRetries();

    builder.PrintAddresses(admin, options.Open);
    builder.ReportUnhealthyServers(store);
    builder.RestartOnExit(worker);

    await using var app = builder.Build();
    await app.RunAsync();
    return 0;
}
catch (DistributedApplicationException exception)
{
    Console.Error.WriteLine(exception.Message);
    return 2;
}
