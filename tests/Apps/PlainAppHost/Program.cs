// An application's own AppHost, which uses only the public API and has no appsettings.json.
var builder = DistributedApplication.CreateBuilder(args);

builder.AddDotnetProject("plain", "../PlainWorker")
    .WithEnvironment("Folder", builder.Configuration["Folder"])
    .WithUrl("http://localhost/manual", "Manual")
    .WithElection("shop")
    .WithReplicas(2)
    .WithElection("mail");

await builder.Build().RunAsync();
