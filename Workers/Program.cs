using AspireElection.DemoPlumbing;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.ServiceDefaults;
using AspireElection.Workers.Jobs;
using AspireElection.Workers.Products;

if (args is ["demo", .. var demo])
    Environment.Exit(await ShortDemos.RunAsync(demo));

var builder = WebApplication.CreateBuilder(CommandLine.Worker.Read(args));
builder.AddServiceDefaults().AddWorkerSettings();
var settings = builder.Configuration;
if (settings.HasConnection("redis")) builder.AddRedisClient("redis");
if (settings.HasConnection("postgres")) builder.AddNpgsqlDataSource("postgres");
if (settings.HasConnection("sqlite")) builder.AddSqliteDatabase("sqlite"); // It holds the products instead.

var store = settings["ELECTION_STORE"];
var election = builder.AddElection(settings["LOCK_NAME"] ?? "leader-election-demo")
    .AddFailoverTests(settings["ELECTION_ADMIN_TOKEN"])
    .AddConsoleOutput(settings);
builder.Services.AddHealthChecks().AddElection(election.Election);
if (store == "redis") election.UseRedis(); // A lease, acquired with SET NX.
else if (store == "postgres") election.UsePostgres(); // An advisory lock.
else if (store == "quorum") election.UseQuorumWithPage(builder);
else election.UseOtherStore(settings);

var files = SqlMigration.InAssembly(typeof(Product).Assembly, "Migrations/");
if (settings.HasConnection("sqlite"))
    election.AddMigrations<SqliteSchema>((schema, token) => schema.MigrateAsync(files, token));
else if (settings.HasConnection("postgres"))
    election.AddSqlMigrations(_ => files);
else
    election.AddSkippedJob("migrations", JobSchedule.Once(version: "none"));

var period = TimeSpan.FromSeconds(10);
if (settings.HasConnection("redis") && (settings.HasConnection("postgres") || settings.HasConnection("sqlite")))
    election.AddCacheWarming("cache-warming", period, ProductQuery.LoadNewestAsync,
        options => options.Retry = new() { TimeLimit = TimeSpan.FromSeconds(30) });
else
    election.AddSkippedJob("cache-warming", JobSchedule.Every(period));

election.AddLeaderJob<StaleMembers>() // Only an example: the library removes stale members itself.
    .AddLeaderlessGaps() // Records what the job below reports.
    .AddLeaderJob<Alerts>()
    .AddLeaderJob("report", JobSchedule.Cron("* * * * *"), Report.WriteAsync)
    .AddHostedService<ReplicaWatcher>("replica-watcher");
if (store is not ("etcd" or "kubernetes" or "quorum")) // These stores have no partitions.
{
    election.AddPartitionedService<Counters>(Counters.Partitions, options => options.Name = Counters.Name)
        .AddPartitionedJob<Invoices>(Invoices.GetTenantsAsync)
        .AddHostedService<TaxService>(TaxService.Name);
}

var app = builder.Build();
app.UseExitCodes();
app.MapDefaultEndpoints().MapProducts();
app.MapStatusEndpoints();
var failoverTests = app.MapFailoverTests();
if (store == "quorum") app.MapQuorumWithPage(failoverTests);
await app.RunAsync();
