namespace AspireElection.Workers.Jobs;

/// <summary>
/// Simulates an external service that one tenant's invoices need. It is unavailable while it is paused, so the Pause
/// button of the election page or the Aspire dashboard makes that tenant fail on every replica.
/// </summary>
internal sealed class TaxService : BackgroundService
{
    public const string Name = "tax-service";
    public const string Customer = "fabrikam";

    /// <exception cref="IOException">The service is paused.</exception>
    public static async Task CallAsync(ILeaderElection election, CancellationToken cancellationToken)
    {
        var jobs = await election.GetJobsAsync(cancellationToken);
        if (jobs.Any(job => job is { Job: Name, IsPaused: true }))
            throw new IOException($"The tax of {Customer} is unknown while {Name} is paused. Resume it, and retry.");
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.Delay(Timeout.Infinite, stoppingToken);
}
