using AspireElection.Timing;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Tells the leader of the members as they change, as others are told with the answers to their heartbeats.</summary>
/// <remarks>It is not begun anew when it ends: the next heartbeat asks the server instead, and begins another.</remarks>
internal sealed class MembersWatch(LeaseApi api, string name)
{
    private CancellationTokenSource? _watching;

    /// <summary>Whether what changes is told.</summary>
    public bool IsOn => Volatile.Read(ref _watching) is not null;

    /// <summary>Does nothing where it is on.</summary>
    /// <param name="version">The last that is known.</param>
    /// <param name="hear">Told each that follows; false ends it.</param>
    public void Begin(long version, Func<V1Lease, bool> hear)
    {
        var watching = new CancellationTokenSource();
        if (Interlocked.CompareExchange(ref _watching, watching, null) is null)
            _ = Apart.Start(() => WatchAsync(watching, version, hear));
    }

    public void End() => _ = Interlocked.Exchange(ref _watching, null)?.CancelAsync();

    private async Task WatchAsync(CancellationTokenSource watching, long version, Func<V1Lease, bool> hear)
    {
        try
        {
            await foreach (var (lease, isDeleted) in api.WatchAsync(name, $"{version}", watching.Token))
            {
                if (isDeleted || !hear(lease))
                    break;
            }
        }
        catch (Exception)
        {
            // The next heartbeat is told what is wrong.
        }
        finally
        {
            Interlocked.CompareExchange(ref _watching, null, watching);
        }
    }
}
