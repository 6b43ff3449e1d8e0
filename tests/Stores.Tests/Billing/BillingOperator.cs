using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Billing;

/// <summary>Repairs nights through the public API of an observer, as an operator's tool would.</summary>
internal sealed class BillingOperator : IDisposable
{
    private const string Job = "invoices";

    /// <summary>A retry can fail too, but one that still waits must not be repeated.</summary>
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromSeconds(15);

    private readonly Dictionary<DateTimeOffset, long> _requestedAt = [];
    private readonly IHost _host;

    public BillingOperator(BillingDatabase database)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var election = builder.AddElection("billing", options => options.Observer = true).AddPartitionedJob(
            Job,
            JobSchedule.Cron(BillingReplica.EverySecond),
            (_, _) => Task.FromResult<IEnumerable<string>>(BillingReplica.Tenants),
            (_, _) => Task.CompletedTask);
        database.UseAsStore(election);
        _host = builder.Build();
    }

    public int RequestedNights => _requestedAt.Count;

    private Candidate Election => _host.GetElection("billing");

    public Task StartAsync() => _host.StartAsync();

    /// <summary>Retries the nights that any tenant lists, and returns true if none of them is before a time.</summary>
    public async Task<bool> RetryListedAsync(DateTimeOffset before)
    {
        try
        {
            var map = await Election.GetPartitionsAsync(Job);
            SortedSet<DateTimeOffset> listed = [];
            foreach (var partition in map.Partitions)
            {
                var unfinished = (await map.GetJobStateAsync(partition))?.UnfinishedRuns ?? [];
                listed.UnionWith(unfinished.Select(run => run.ScheduledTime!.Value));
            }

            await RequestAsync(listed, night => Election.RetryJobAsync(Job, night));
            return !listed.Any(night => night < before);
        }
        catch (StoreUnavailableException)
        {
            // The test has ended this observer's sessions too.
            return false;
        }
    }

    /// <summary>Runs nights for all tenants, including those that have been billed for them.</summary>
    public Task RunAsync(IEnumerable<DateTimeOffset> nights) =>
        RequestAsync(nights, night => Election.RunOccurrenceAsync(Job, night));

    public void Dispose() => _host.Dispose();

    private async Task RequestAsync(IEnumerable<DateTimeOffset> nights, Func<DateTimeOffset, Task> request)
    {
        // A long series of commands would keep the test from ending a fault.
        foreach (var night in nights.Where(IsNotWaiting).Take(5))
        {
            await request(night);
            _requestedAt[night] = Stopwatch.GetTimestamp();
        }
    }

    private bool IsNotWaiting(DateTimeOffset night) =>
        !_requestedAt.TryGetValue(night, out var requestedAt) || Stopwatch.GetElapsedTime(requestedAt) > RepeatAfter;
}
