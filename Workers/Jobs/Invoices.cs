using System.Data.Common;
using AspireElection.Fencing;
using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.Workers.Jobs;

/// <summary>
/// A partitioned job that bills each tenant exactly once for every occurrence, also after a pause or an outage. Each
/// minute simulates a night. The table has no unique key, so only <c>CommitOnceAsync</c> prevents a second invoice.
/// </summary>
internal sealed partial class Invoices(ILogger<Invoices> logger) : ILeaderJob
{
    public string Name => "invoices";

    public JobSchedule Schedule => JobSchedule.Cron("* * * * *").RunEveryOccurrence();

    /// <summary>Without a limit, a failed occurrence would stay owed, and never be left to an operator.</summary>
    public JobRetry Retry => new() { MaxRetries = 2 };

    /// <summary>The key source. An application would query its database.</summary>
    public static Task<IEnumerable<PartitionKey>> GetTenantsAsync(IServiceProvider services, CancellationToken token) =>
        Task.FromResult<IEnumerable<PartitionKey>>(
        [
            Tenant("contoso", "America/New_York"),
            Tenant(TaxService.Customer, "Europe/Berlin"),
            Tenant("northwind", "Asia/Tokyo"),
        ]);

    public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        var tenant = context.Partition!.Key;
        if (tenant == TaxService.Customer)
            await TaxService.CallAsync(context.Services.GetRequiredService<ILeaderElection>(), stopping);

        var database = context.Services.GetService<DbDataSource>();
        if (database is null || await CommitAsync(database, context, tenant, stopping))
            LogInvoice(logger, tenant, context.Occurrence);

        return JobOutcome.Done;
    }

    /// <summary>An unknown zone would hold the tenant back, and the demo must also run without tzdata.</summary>
    private static PartitionKey Tenant(string name, string zone) =>
        new(name) { TimeZone = TimeZoneInfo.TryFindSystemTimeZoneById(zone, out _) ? zone : null };

    /// <summary>Returns false if an earlier run has created the invoice.</summary>
    private static Task<bool> CommitAsync(
        DbDataSource database, JobContext context, string tenant, CancellationToken stopping) =>
        database.CommitOnceAsync(context, async (transaction, token) =>
        {
            await using var insert = transaction.CreateCommand("INSERT INTO invoices VALUES (@tenant, @occurrence)");
            AddParameter(insert, "tenant", tenant);
            AddParameter(insert, "occurrence", context.Occurrence.UtcDateTime);
            await insert.ExecuteNonQueryAsync(token);
        }, stopping);

    private static void AddParameter(DbCommand command, string name, object value)
    {
        var parameter = command.CreateParameter();
        parameter.ParameterName = name;
        parameter.Value = value;
        command.Parameters.Add(parameter);
    }

    [LoggerMessage(220, LogLevel.Information, "Created the invoice of {Tenant} for {Occurrence:yyyy-MM-dd HH:mm:ssK}")]
    private static partial void LogInvoice(ILogger logger, string tenant, DateTimeOffset occurrence);
}
