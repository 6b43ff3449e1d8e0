using System.Diagnostics;
using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace AspireElection.Benchmarks.CatchUp;

/// <summary>A host of this library with default options.</summary>
internal sealed class OwnBiller : IBiller
{
    private const string Election = "billing", Job = "invoices";

    private readonly BillingPlan _plan;
    private readonly NpgsqlDataSource _database;
    private readonly bool _commitsOnce;
    private readonly IHost _host;

    public OwnBiller(BillingPlan plan, string connection, bool commitsOnce)
    {
        (_plan, _database, _commitsOnce) = (plan, NpgsqlDataSource.Create(connection), commitsOnce);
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
        await Invoices.CreateTableAsync(_database, hasUniqueIndex: !_commitsOnce);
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

    private Task BillAsync(JobContext context, CancellationToken cancellationToken)
    {
        var (tenant, night) = (context.Partition!.Key, context.Occurrence);
        if (!_commitsOnce)
            return Invoices.AddAsync(_database.CreateCommand, tenant, night, cancellationToken);

        return _database.CommitOnceAsync(
            context,
            (transaction, token) => Invoices.AddAsync(transaction.CreateCommand, tenant, night, token),
            cancellationToken);
    }
}

/// <summary>The calls that read the state of every tenant. The last one makes the job busy.</summary>
internal enum OperatorCall
{
    GetJobsAsync,
    GetUnfinishedRunsAsync,
    RunJobAsync,
}
