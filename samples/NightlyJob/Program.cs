// Start any number of instances. The leader writes the report at 02:00, and another instance takes over if it fails:
//   ConnectionStrings__shop='Host=localhost;Username=…;Password=…' dotnet run
using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Npgsql;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddSingleton(NpgsqlDataSource.Create(builder.Configuration.GetConnectionString("shop")!));
builder.AddElection("nightly").UsePostgres().AddSqlMigrations().AddLeaderJob<NightlyReport>();
await builder.Build().RunAsync();

internal sealed class NightlyReport(NpgsqlDataSource shop) : ILeaderJob
{
    public string Name => "nightly-report";

    public JobSchedule Schedule { get; } = JobSchedule.Cron("0 2 * * *", "Europe/Berlin");

    public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        // The transaction is rejected if another node has become the leader.
        await using var fenced =
            await PostgresFencedTransaction.BeginAsync(shop, context.Term, TimeSpan.FromSeconds(10), stopping);
        await using var write = new NpgsqlCommand(
            "INSERT INTO reports VALUES (current_date, 42) ON CONFLICT DO NOTHING", fenced.Connection);
        await write.ExecuteNonQueryAsync(stopping);
        await fenced.CommitAsync(stopping);
        return JobOutcome.Done;
    }
}
