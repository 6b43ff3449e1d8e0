// Start any number of instances. Each writes to the outbox, and relays its share of the 32 partitions:
//   ConnectionStrings__shop='Host=localhost;Username=…;Password=…' dotnet run
// To elect on Redis instead, also set ConnectionStrings__redis. The relay is fenced in PostgreSQL either way.
using AspireElection.Hosting;
using Npgsql;
using Outbox;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddSingleton(NpgsqlDataSource.Create(builder.Configuration.GetConnectionString("shop")!));
builder.Services.AddHostedService<Depositor>();

var election = builder.AddElection("shop").UsePostgres().AddSqlMigrations()
    .AddPartitionedService<OutboxRelay>(OutboxRelay.Partitions);
if (builder.Configuration.GetConnectionString("redis") is not null)
    election.UseRedis("redis");

await builder.Build().RunAsync();
