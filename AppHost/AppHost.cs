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
    ProxyBypass.PassOn();
    var builder = DistributedApplication.CreateBuilder(options.PassedOn);
    if (builder.ExecutionContext.IsPublishMode) return await builder.PublishAsync(options);

    builder.RefuseWrongSettings();
    builder.UseFreeDashboardPorts();
    builder.EndAfterProcesses();

    var store = await builder.AddStoreAsync(options);
    var admin = new AdminAccess(builder);

    var worker = builder.AddProject<Projects.Workers>("worker", launchProfileName: null)
        .AsBuilt()
        .WithHttpEndpoint(port: builder.FixedOrFreePort("worker", 5081))
        .WithHttpHealthCheck("/health")
        .WithReplicas(options.Replicas)
        .WithStore(store)
        .WithElection(election: null, admin.WorkersParameter, admin.WorkersToken)
        .WithPromptTelemetry();

    builder.AddProject<Projects.Dashboard>("dashboard", launchProfileName: null)
        .AsBuilt()
        .WithHttpEndpoint(port: builder.FixedOrFreePort("dashboard", 5080))
        .WithHttpHealthCheck("/health")
        .WithUrlForEndpoint("http", url => url.DisplayText = "Election")
        .WithStore(store)
        .WithReference(worker)
        .WithEnvironment(AdminAccess.WorkersVariable, admin.WorkersParameter)
        .WithEnvironment(AdminAccess.PageVariable, admin.PageParameter)
        .WithAspireLinks()
        .WithPromptTelemetry();

    builder.PrintAddresses(admin, options.Open);
    builder.TellUnhealthy(store);
    builder.RestartExited(worker);

    await using var app = builder.Build();
    await app.RunAsync();
    return 0;
}
catch (DistributedApplicationException problem)
{
    Console.Error.WriteLine(problem.Message);
    return 2;
}
