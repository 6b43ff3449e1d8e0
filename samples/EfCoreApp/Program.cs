// Start any number of instances in one folder. One of them creates shop.db, and the leader writes a report every 5 s:
//   dotnet run
using AspireElection.Hosting;
using EfCoreApp;
using Microsoft.EntityFrameworkCore;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddDbContextFactory<ShopContext>(options => options.UseSqlite("Data Source=shop.db"));
builder.AddElection("shop").UseDbContext<ShopContext>().AddMigrations<ShopContext>().AddHostedService<Reporter>();

await builder.Build().RunAsync();
