// An application that gets its migrations, a leader-only service and fenced writes from its own database.
using System.Data.Common;
using AspireElection.Hosting;
using AspireElection.ShopApp;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using MySqlConnector;

var builder = Host.CreateApplicationBuilder(args);
var (provider, connectionString) =
    (builder.Configuration["Provider"], builder.Configuration.GetConnectionString("shop")!);
if (provider == "MariaDb")
{
    builder.Services.AddSingleton<DbDataSource>(_ => new MySqlDataSource(connectionString));
    builder.AddElection("shop").UseSql().AddMigrations<DbDataSource>(SqlOrderWriter.MigrateAsync)
        .AddHostedService<SqlOrderWriter>();
}
else
{
    builder.Services.AddPooledDbContextFactory<ShopContext>(options =>
    {
        if (builder.Configuration["HANG_IN_MIGRATION"] is not null)
            options.AddInterceptors(new HangingMigration());

        _ = provider == "Sqlite"
            ? options.UseSqlite(connectionString)
            : options.UseNpgsql(connectionString, npgsql => npgsql.EnableRetryOnFailure());
    });
    builder.AddElection("shop").UseDbContext<ShopContext>().AddMigrations<ShopContext>()
        .AddHostedService<ContextOrderWriter>();
}

using var host = builder.Build();
await host.RunAsync();
