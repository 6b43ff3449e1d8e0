using Microsoft.Extensions.Hosting;

var builder = DistributedApplication.CreateBuilder(args);
var worker = builder.AddDotnetProject("worker", "../EmptyWorker").WithHttpEndpoint().WithReplicas(3);
builder.AddDotnetProject("dashboard", "../EmptyPage").WithHttpEndpoint();

await using var app = builder.Build();
await app.StartAsync();
await app.ResourceNotifications.WaitForResourceAsync("worker", KnownResourceStates.Running);
Console.WriteLine($"worker: {worker.GetEndpoint("http").Url}");
await app.WaitForShutdownAsync();
