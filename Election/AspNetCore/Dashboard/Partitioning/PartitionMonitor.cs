using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Dashboard.Partitioning;

/// <summary>Discovers and reads the partitioned services of one election while the page has viewers.</summary>
internal sealed class PartitionMonitor(string election, TimeProvider clock, ViewerActivity viewers)
{
    /// <summary>Bounds the reads of one round, because the store may list any number of services.</summary>
    public const int MaxServices = 50;

    /// <summary>How often to check for new services if there are none, and to read what rarely changes.</summary>
    public static readonly TimeSpan SlowInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(1);

    private readonly TimedReader _reads = new(TimeSpan.FromSeconds(2));
    private Dictionary<string, ServiceMonitor> _services = [];
    private TaskCompletionSource? _requested;
    private long? _readAt;

    /// <summary>Makes the next regular round read the store, and completes when that round has ended.</summary>
    public Task RequestReadAsync()
    {
        var created = CreateSource();
        return (Interlocked.CompareExchange(ref _requested, created, null) ?? created).Task;
    }

    public async Task RunAsync(
        IElectionStore store, Action<IReadOnlyList<PartitionedSnapshot>> publish, CancellationToken stopping)
    {
        try
        {
            while (!stopping.IsCancellationRequested)
            {
                await viewers.WaitForViewerAsync(stopping);
                var requested = Interlocked.Exchange(ref _requested, null);
                if (StoreCapabilities.Of(store).MaxPartitions > 0 && (requested is not null || IsDue()))
                    publish(await ReadAsync(store, stopping));
                requested?.SetResult();
                await Task.Delay(ReadInterval, clock, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The host is stopping.
        }
    }

    private static TaskCompletionSource CreateSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool IsDue() => _services.Count > 0 || _readAt is not { } at || clock.GetElapsedTime(at) >= SlowInterval;

    private async Task<IReadOnlyList<PartitionedSnapshot>> ReadAsync(IElectionStore store, CancellationToken stopping)
    {
        _readAt = clock.GetTimestamp();
        try
        {
            var commands = await _reads.ReadAsync(
                timeout => JobCommands.TryReadAsync(store, election, timeout), stopping) ?? JobCommands.None;
            _services = commands.Partitioned.Take(MaxServices).ToDictionary(
                name => name,
                name => _services.GetValueOrDefault(name) ?? new ServiceMonitor(store, election, name, clock));
            // The services are read concurrently, so that one that times out does not make the others stale.
            await Task.WhenAll(_services.Values.Select(service => service.ReadAsync(commands, stopping)));
        }
        catch (Exception exception) when (!stopping.IsCancellationRequested)
        {
            foreach (var service in _services.Values)
                service.RecordError(exception);
        }

        return [.. _services.Values.Select(service => service.Snapshot).OrderBy(s => s.Name, StringComparer.Ordinal)];
    }
}
