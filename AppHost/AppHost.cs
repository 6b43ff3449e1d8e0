using AspireElection.DemoPlumbing.AppHost;

if (!Demo.TryReadFlags(ref args, out var flags)) return;
var builder = DistributedApplication.CreateBuilder(args);

var redis = builder.AddRedis("redis");
var postgres = builder.AddPostgres("postgres");

var election = builder.Configuration["LOCK_NAME"] ?? "leader-election-demo";
var store = redis; // Or postgres, to elect through an advisory lock.

var worker = builder.AddDotnetProject("worker", "../Workers", options => options.ExcludeLaunchProfile = true)
    .WithHttpEndpoint().WithHttpHealthCheck("/health")
    .WithReference(redis).WaitFor(redis)
    .WithReference(postgres).WaitFor(postgres)
    .WithEnvironment("ELECTION_STORE", store.Resource.Name).WithEnvironment("LOCK_NAME", election)
    .WithReplicas(3)
    .WithElection(election);

builder.AddDotnetProject("dashboard", "../Dashboard", options => options.ExcludeLaunchProfile = true)
    .WithHttpEndpoint().WithHttpHealthCheck("/health").WithExternalHttpEndpoints()
    .WithUrlForEndpoint("http", url => url.DisplayText = "Election")
    .WithReference(store).WaitFor(store)
    .WithEnvironment("ELECTION_STORE", store.Resource.Name).WithEnvironment("LOCK_NAME", election)
    .WithReference(worker);

await Demo.ApplyAsync(flags, builder, store); // Also replaces containers that cannot run here.
await using var app = builder.Build();
await app.RunAsync();
