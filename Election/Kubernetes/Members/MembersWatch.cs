using AspireElection.Timing;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Reports member changes to the leader. Other nodes learn of them from their heartbeat responses.</summary>
/// <remarks>
/// The watch does not restart itself. After it ends, the next heartbeat is sent to the server and starts a new watch.
/// </remarks>
internal sealed class MembersWatch(LeaseApi api, string name)
{
    private CancellationTokenSource? _watching;

    public bool IsRunning => Volatile.Read(ref _watching) is not null;

    /// <summary>Starts the watch unless it is already running.</summary>
    /// <param name="version">The latest known resource version.</param>
    /// <param name="onChange">Called for each later version of the Lease. Returning false stops the watch.</param>
    public void Start(long version, Func<V1Lease, bool> onChange)
    {
        var watching = new CancellationTokenSource();
        if (Interlocked.CompareExchange(ref _watching, watching, null) is null)
            _ = DetachedTask.Start(() => WatchAsync(watching, version, onChange));
    }

    public void Stop() => _ = Interlocked.Exchange(ref _watching, null)?.CancelAsync();

    private async Task WatchAsync(CancellationTokenSource watching, long version, Func<V1Lease, bool> onChange)
    {
        try
        {
            await foreach (var (lease, isDeleted) in api.WatchAsync(name, $"{version}", watching.Token))
            {
                if (isDeleted || !onChange(lease))
                    break;
            }
        }
        catch (Exception)
        {
            // The next heartbeat encounters and reports the error that ended the watch.
        }
        finally
        {
            Interlocked.CompareExchange(ref _watching, null, watching);
        }
    }
}
