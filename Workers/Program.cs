using System.Data.Common;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.ServiceDefaults;
using AspireElection.Workers;
using AspireElection.Workers.Jobs;
using AspireElection.Workers.Products;
using Microsoft.Data.Sqlite;

// In a copy, leave out DemoPlumbing, and replace each use of "demo" with your own value or the usual call.
using var demo = await DemoNode.FromArgumentsAsync(args);

var builder = demo.CreateBuilder(); // WebApplication.CreateBuilder(args), with the flags applied
builder.AddServiceDefaults();
if (builder.Configuration.GetConnectionString("redis") is not null) builder.AddRedisClient("redis");
if (builder.Configuration.GetConnectionString("postgres") is not null) builder.AddNpgsqlDataSource("postgres");
builder.Services.AddSingleton<ProductCache>();

var election = builder.AddElection(demo.Election).UseRedis();
if (builder.Configuration.GetConnectionString("sqlite") is { } sqlite)
{
    builder.Services.AddSingleton(_ => SqliteFactory.Instance.CreateDataSource(sqlite));
    election.AddMigrations<DbDataSource>(SqliteSchema.MigrateAsync);
}
else
{
    election.AddSqlMigrations(_ => SqlMigration.InAssembly(typeof(Product).Assembly, "Migrations/"));
}

election.AddLeaderJob<CacheWarming>()
    .AddLeaderJob<StaleMembers>()
    .AddLeaderJob<Alerts>()
    .AddLeaderJob("report", JobSchedule.Cron("* * * * *"), Report.WriteAsync);
demo.Configure(election); // replaces Redis with the store of --store, and adds the partitioned service Counters

var app = builder.Build();
app.MapDefaultEndpoints();
app.MapProducts();
return await demo.RunAsync(app); // app.RunAsync(), with the status endpoints and the failover tests
