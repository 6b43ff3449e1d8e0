// Start any number of instances. They share the tenants, and bill each one exactly once per night, at 02:00 in its
// time zone, even for the nights in which no instance was running:
//   ConnectionStrings__postgres='Host=localhost;Username=…;Password=…' dotnet run
//   ConnectionStrings__mariadb='Server=localhost;Database=…;User ID=…;Password=…' dotnet run
// For a night every ten seconds, add '--AspireElection:Jobs:invoices:Schedule=*/10 * * * * *'.
// Then update a tenant's time_zone or is_on_hold in the table. Its nights on hold are billed when the hold ends.
using System.Data.Common;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Billing;
using MySqlConnector;
using Npgsql;

var builder = Host.CreateApplicationBuilder(args);
var election = builder.AddElection("billing");
if (builder.Configuration.GetConnectionString("mariadb") is { } mariaDb)
{
    builder.Services.AddSingleton<DbDataSource>(_ => new MySqlDataSource(mariaDb));
    election.UseSql();
}
else
{
    var postgres = builder.Configuration.GetConnectionString("postgres")!;
    builder.Services.AddSingleton<DbDataSource>(_ => NpgsqlDataSource.Create(postgres));
    election.UsePostgres("postgres");
}

builder.Services.AddSingleton<Invoices>().AddSingleton<Tenants>();
election.AddMigrations<Invoices>((invoices, token) => invoices.CreateTableAsync(token), version: "1")
    .AddMigrations<Tenants>((tenants, token) => tenants.CreateTableAsync(token), version: "1", name: "tenants")
    .AddPartitionedJob(
        "invoices",
        JobSchedule.Cron("0 2 * * *").RunEveryOccurrence(),
        (services, token) => services.GetRequiredService<Tenants>().ListAsync(token),
        (context, token) => context.Services.GetRequiredService<Invoices>().BillAsync(context, token));
await builder.Build().RunAsync();
