// An application that follows the documentation. The Build setting selects the version of its schema.
using AspireElection.Hosting;
using AspireElection.RolloutApp;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.AddFilter("Microsoft.EntityFrameworkCore", LogLevel.None);
var election = builder.AddElection("shop", options => options.NodeId = builder.Configuration["Node"]!)
    .UsePostgres("shop")
    .AddHostedService<Outbox>();
_ = builder.Configuration["Build"] switch
{
    "v1" => Migrate<ShopV1>(),
    "v2" => Migrate<ShopV2>(),
    "broken" => Migrate<BrokenShop>(),
    "slow" => Migrate<SlowShop>(),
    "stopping" => election.AddMigrations<IHostApplicationLifetime>((lifetime, _) =>
    {
        lifetime.StopApplication();
        return Task.CompletedTask;
    }),
    _ => election.AddMigrations<IConfiguration>((_, _) => Task.CompletedTask),
};

using var host = builder.Build();
await host.RunAsync();

ElectionBuilder Migrate<TContext>()
    where TContext : DbContext
{
    builder.Services.AddDbContext<TContext>(options =>
        options.UseNpgsql(builder.Configuration.GetConnectionString("shop")));
    return election.AddMigrations<TContext>((db, stopping) => db.Database.MigrateAsync(stopping));
}
