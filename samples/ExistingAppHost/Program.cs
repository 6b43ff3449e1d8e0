// Adds an election to an existing AppHost. WithElection is the only change: the Aspire dashboard then shows which
// replica is the leader, and has a row with commands for each job.
var builder = DistributedApplication.CreateBuilder(args);

// Without a container engine, set ConnectionStrings__redis to an existing server.
IResourceBuilder<IResourceWithConnectionString> redis = builder.Configuration["ConnectionStrings:redis"] is null
    ? builder.AddRedis("redis")
    : builder.AddConnectionString("redis");
builder.AddDotnetProject("api", "../WebApp")
    .WithHttpEndpoint().WithEnvironment("ASPNETCORE_ENVIRONMENT", "Development")
    .WithReplicas(3)
    .WithElection("shop", redis);

await builder.Build().RunAsync();
