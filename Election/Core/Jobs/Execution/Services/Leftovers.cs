using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// Looks for evidence that a stopped service has left work behind. A subscription references the service or one of its
/// objects, and a timer, a task or a thread references the execution context in which it was started. If a garbage
/// collection frees all of those, nothing can call them any more.
/// </summary>
internal sealed class Leftovers
{
    private static readonly AsyncLocal<object> Marker = new();

    /// <summary>
    /// The delay before each collection. A thread may still be returning from the service, a finalizer may have to
    /// close a timer, and a canceled request may take a moment to end.
    /// </summary>
    private static readonly TimeSpan[] Delays =
        [TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(1)];

    private readonly List<(WeakReference Target, string Description)> _watched = [];

    /// <summary>Watches whatever the rest of the calling asynchronous method starts.</summary>
    public void WatchContext()
    {
        Marker.Value = new object();
        _watched.Add((new WeakReference(Marker.Value), "a timer, task or thread that it has started"));
    }

    public void Watch(IEnumerable<object> objects) => _watched.InsertRange(
        0, objects.Select(each => (new WeakReference(each), $"a reference to its {each.GetType().Name}")));

    /// <summary>Describes what still exists, or returns null if nothing does.</summary>
    public async Task<string?> FindAsync(TimeProvider clock)
    {
        foreach (var delay in Delays)
        {
            await Task.Delay(delay, clock);
            // Services are stopped together, so the collection for one may already have freed the others.
            if (FindSurvivor() is not null)
                GC.Collect();

            if (FindSurvivor() is null)
                return null;
        }

        return FindSurvivor();
    }

    private string? FindSurvivor() => _watched.Find(entry => entry.Target.IsAlive).Description;
}
