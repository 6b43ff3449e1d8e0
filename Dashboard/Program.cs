using AspireElection.Hosting;
using AspireElection.ServiceDefaults;

var builder = WebApplication.CreateBuilder(args);
builder.AddServiceDefaults();

// An observer follows the workers' election, and never leads.
var name = builder.Configuration["LOCK_NAME"] ?? "leader-election-demo";
var election = builder.AddElection(name, options => options.Observer = true);
if (builder.Configuration["ELECTION_STORE"] == "postgres")
    election.UsePostgres("postgres");
else
    election.UseRedis("redis");

var app = builder.Build();
app.MapDefaultEndpoints();
app.MapElectionDashboard("/");
await app.RunAsync();
