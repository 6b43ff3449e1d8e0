using AspireElection.Benchmarks.Partitions;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// A host of this library with default options and one hourly job. The job is due immediately, and within a
/// measurement it starts again only if it was interrupted.
/// </summary>
internal sealed class HourlyJobContender(string store, string connection, string electionName, TimeSpan leaseDuration)
    : IContender
{
    private IHost? _host;

    public async Task CampaignAsync()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        var election = builder.AddElection(electionName, options => options.LeaseDuration = leaseDuration);
        NodeCommand.UseStore(election, store, connection);
        election.AddLeaderJob("work", JobSchedule.Every(TimeSpan.FromHours(1)), (_, token) => ContenderJob.Body(token));
        _host = builder.Build();
        await _host.StartAsync();
        await ElectionContender.WaitUntilQueuedAsync(_host.Services.GetRequiredKeyedService<Candidate>(electionName));
    }

    public Task ResignAsync() => _host!.StopAsync();
}
