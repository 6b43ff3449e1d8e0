// Adds an election to an existing AppHost. WithElection is the only change: the Aspire dashboard then shows which
// replica is the leader, and has a command that makes it resign.
var builder = DistributedApplication.CreateBuilder(args);

var redis = builder.AddRedis("redis");
builder.AddProject<Projects.WebApp>("api").WithReplicas(3).WithElection("shop", redis);

await builder.Build().RunAsync();
