using AspireElection.Jobs;

namespace AspireElection.Workers.Jobs;

/// <summary>A partitioned job. It runs once per tenant and period, on the worker that owns the tenant.</summary>
internal sealed partial class Invoices(ILogger<Invoices> logger) : ILeaderJob
{
    public string Name => "invoices";

    public JobSchedule Schedule => JobSchedule.Every(TimeSpan.FromMinutes(5));

    /// <summary>The key source. An application would query its database.</summary>
    public static Task<IEnumerable<string>> ListTenantsAsync(IServiceProvider services, CancellationToken stopping) =>
        Task.FromResult<IEnumerable<string>>(["contoso", "fabrikam", "northwind"]);

    public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        LogInvoice(logger, context.Partition!.Key);
        return Task.FromResult(JobOutcome.Done);
    }

    [LoggerMessage(220, LogLevel.Information, "Created the invoice of {Tenant}")]
    private static partial void LogInvoice(ILogger logger, string tenant);
}
