using AspireElection.DemoPlumbing.Worker;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.ServiceDefaults;
using AspireElection.Workers.Jobs;
using AspireElection.Workers.Products;

var flags = Demo.ReadFlags(ref args);
var builder = WebApplication.CreateBuilder(args);
builder.AddServiceDefaults();
builder.AddRedisClient("redis");
builder.AddNpgsqlDataSource("postgres");

var election = builder.AddElection(builder.Configuration["LOCK_NAME"] ?? "leader-election-demo");
if (builder.Configuration["ELECTION_STORE"] == "postgres")
    election.UsePostgres(); // An advisory lock.
else
    election.UseRedis(); // A lease, acquired with SET NX.

election.AddSqlMigrations(_ => SqlMigration.InAssembly(typeof(Product).Assembly, "Migrations/"))
    .AddCacheWarming("cache-warming", TimeSpan.FromSeconds(10), ProductQuery.LoadNewestAsync,
        options => options.Retry = new() { TimeLimit = TimeSpan.FromSeconds(30) })
    .AddLeaderJob<StaleMembers>() // Only an example: the library removes stale members itself.
    .AddLeaderlessGaps() // Records what the job below reports.
    .AddLeaderJob<Alerts>()
    .AddLeaderJob("report", JobSchedule.Cron("* * * * *"), Report.WriteAsync)
    .AddHostedService<ReplicaWatcher>("replica-watcher");
Demo.Apply(flags, builder, election); // Other stores, console output and partitioned work.

var app = builder.Build();
app.MapDefaultEndpoints();
app.MapProducts();
Demo.MapEndpoints(app); // Status endpoints and failover tests.

await app.RunAsync();
