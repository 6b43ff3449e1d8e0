using AspireElection.AppHost;

// In a copy, leave out DemoPlumbing, and replace each use of "demo" with your own value or the usual call.
if (!Demo.TryCreate(args, out var demo, out var exitCode)) return exitCode;

var builder = DistributedApplication.CreateBuilder(demo.AspireArguments);
if (builder.ExecutionContext.IsPublishMode) return await demo.PublishAsync(builder);

var redis = builder.AddRedis("redis");
var postgres = builder.AddPostgres("postgres");

var worker = builder.AddProject<Projects.Workers>("worker", launchProfileName: null)
    .WithHttpEndpoint().WithHttpHealthCheck("/health")
    .WithReference(postgres).WaitFor(postgres)
    .WithReplicas(demo.Replicas)
    .WithElection(demo.Election, redis);

var page = builder.AddProject<Projects.Dashboard>("dashboard", launchProfileName: null)
    .WithHttpEndpoint().WithHttpHealthCheck("/health")
    .WithUrlForEndpoint("http", url => url.DisplayText = "Election")
    .WithReference(redis).WaitFor(redis)
    .WithReference(worker);

// Like builder.Build().RunAsync(), after it has applied the flags and replaced containers that cannot run here.
return await demo.RunAsync(builder, [redis, postgres], worker, page);
