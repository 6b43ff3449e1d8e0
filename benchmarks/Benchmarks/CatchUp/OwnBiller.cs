using System.Diagnostics;
using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace AspireElection.Benchmarks.CatchUp;

/// <summary>A host of this library with default options. Its table has no index.</summary>
internal sealed class OwnBiller : IBiller
{
    private const string Election = "billing", Job = "invoices";

    private readonly BillingPlan _plan;
    private readonly NpgsqlDataSource _database;
    private readonly IHost _host;

    public OwnBiller(BillingPlan plan, string connection)
    {
        (_plan, _database) = (plan, NpgsqlDataSource.Create(connection));
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.AddElection(Election).UsePostgres(NpgsqlDataSource.Create(connection)).AddPartitionedJob(
            Job,
            JobSchedule.Cron($"{plan.TimeFields} * * *").RunEveryOccurrence(),
            (_, _) => Task.FromResult(plan.Tenants),
            BillAsync);
        _host = builder.Build();
    }

    private Candidate Node => _host.GetElection(Election);

    public async Task PrepareAsync()
    {
        await using var create = _database.CreateCommand("CREATE TABLE invoices (tenant text, night timestamptz)");
        await create.ExecuteNonQueryAsync();
        await StartAsync();

        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var polls = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        while (!await HasStoredAllTenantsAsync())
            await polls.WaitForNextTickAsync(patience.Token);

        await _host.StopAsync();
    }

    public Task StartAsync() => _host.StartAsync();

    /// <summary>Returns the duration of a call that reads the state of every tenant.</summary>
    public async Task<TimeSpan> TimeAsync(OperatorCall call)
    {
        var startedAt = Stopwatch.GetTimestamp();
        await (call switch
        {
            OperatorCall.GetJobsAsync => Node.GetJobsAsync(),
            OperatorCall.GetUnfinishedRunsAsync => Node.GetUnfinishedRunsAsync(Job).ToListAsync().AsTask(),
            _ => (Task)Node.RunJobAsync(Job),
        });
        return Stopwatch.GetElapsedTime(startedAt);
    }

    private async Task<bool> HasStoredAllTenantsAsync()
    {
        var map = await Node.GetPartitionsAsync(Job);
        return map.Partitions.Count == _plan.TenantCount && await map.Partitions.ToAsyncEnumerable()
            .AllAsync(async (partition, token) => (await map.GetJobStateAsync(partition, token))?.NextRun is not null);
    }

    private async Task BillAsync(JobContext context, CancellationToken cancellationToken) =>
        await _database.CommitOnceAsync(context, async (transaction, token) =>
        {
            await using var insert = transaction.CreateCommand("INSERT INTO invoices VALUES ($1, $2)");
            insert.Parameters.Add(new NpgsqlParameter<string> { TypedValue = context.Partition!.Key });
            insert.Parameters.Add(new NpgsqlParameter<DateTimeOffset> { TypedValue = context.Occurrence });
            await insert.ExecuteNonQueryAsync(token);
        }, cancellationToken);
}

/// <summary>The calls that read the state of every tenant. The last one makes the job busy.</summary>
internal enum OperatorCall
{
    GetJobsAsync,
    GetUnfinishedRunsAsync,
    RunJobAsync,
}
