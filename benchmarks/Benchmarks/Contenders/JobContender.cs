using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>A host that runs one leader job of this library on PostgreSQL.</summary>
internal sealed class JobContender(NpgsqlDataSource database, string electionName, TimeSpan leaseDuration) : IContender
{
    private IHost? _host;

    public async Task CampaignAsync()
    {
        _host?.Dispose();
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(database);
        builder.AddElection(electionName, options =>
        {
            options.NodeId = Guid.NewGuid().ToString("N");
            options.LeaseDuration = leaseDuration;
            // Behave as if the leader were on another machine.
            options.FailoverOnProcessExit = false;
        }).UsePostgres().AddLeaderJob<LeaderJob>();
        _host = builder.Build();
        await _host.StartAsync();
        await ElectionContender.WaitUntilQueuedAsync(_host.Services.GetRequiredKeyedService<Candidate>(electionName));
    }

    public Task ResignAsync() => _host!.StopAsync();

    private sealed class LeaderJob : ILeaderJob
    {
        public string Name => "lead";

        public JobSchedule Schedule => JobSchedule.Every(TimeSpan.FromSeconds(1));

        public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
        {
            ContenderEvents.ReportLeading();
            await Task.Delay(Timeout.Infinite, stopping);
            return JobOutcome.Done;
        }
    }
}
