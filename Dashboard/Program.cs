using AspireElection.DemoPlumbing.Page;
using AspireElection.Hosting;
using AspireElection.ServiceDefaults;

var flags = Demo.ReadFlags(ref args);
var builder = WebApplication.CreateBuilder(args);
builder.AddServiceDefaults();

// An observer follows the workers' election, and never leads.
var name = builder.Configuration["LOCK_NAME"] ?? "leader-election-demo";
var election = builder.AddElection(name, options => options.Observer = true);
if (builder.Configuration["ELECTION_STORE"] == "postgres")
    election.UsePostgres("postgres");
else
    election.UseRedis("redis");

// Replaces the observer above with a page that only reads the store, and adds other stores, several elections and
// failover tests.
Demo.Apply(flags, builder);

var app = builder.Build();
Demo.UseHostSettings(app); // Accepted host names and console output.
app.MapDefaultEndpoints();
app.MapElectionDashboard("/");
await app.RunAsync();
