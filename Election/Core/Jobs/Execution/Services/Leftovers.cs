using System.Collections;
using System.Runtime.CompilerServices;

namespace AspireElection.Jobs;

/// <summary>
/// Looks for evidence that a stopped service has left work behind. A subscription references the service or one of its
/// objects, and a timer, a task or a thread references the execution context in which it was started. If a garbage
/// collection frees all of those, nothing can call them any more.
/// </summary>
/// <param name="isUnshared">Whether an object that the service has received was created only for it.</param>
internal sealed class Leftovers(Func<object, bool> isUnshared)
{
    /// <summary>A service subscribes when it starts, and a loop must not pay for each of its later scopes.</summary>
    private const int MaxObjects = 1000;

    private static readonly AsyncLocal<Marker?> Context = new();

    /// <summary>
    /// The delay before each collection. A thread may still be returning from the service, a finalizer may have to
    /// close a timer, and a canceled request may take a moment to end.
    /// </summary>
    private static readonly TimeSpan[] Delays =
        [TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(1)];

    // The table serves as a set that does not keep its members alive.
    private readonly ConditionalWeakTable<object, object?> _objects = [];
    private WeakReference? _service;
    private int _count;

    /// <summary>The instance that watches the calling code, or null.</summary>
    public static Leftovers? Current => Context.Value?.Owner;

    public bool IsFull => Volatile.Read(ref _count) >= MaxObjects;

    /// <summary>Calls a function without watching what it starts.</summary>
    public static T Exempt<T>(Func<T> call)
    {
        var marker = Context.Value;
        Context.Value = null;
        try
        {
            return call();
        }
        finally
        {
            Context.Value = marker;
        }
    }

    /// <summary>Watches whatever the rest of the calling asynchronous method starts.</summary>
    public void WatchContext()
    {
        Context.Value = new Marker(this);
        _objects.Add(Context.Value, null);
    }

    public void WatchService(object service) => _service = new WeakReference(service);

    /// <summary>Records objects that the service has received.</summary>
    public void Record(IEnumerable objects) =>
        Interlocked.Add(ref _count, objects.OfType<object>().Count(each => _objects.TryAdd(each, null)));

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

    /// <summary>If this method were inlined, its references could survive the collection that follows.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private string? FindSurvivor()
    {
        var survivors = _objects.Select(entry => entry.Key).ToList();
        if ((_service?.Target ?? survivors.Find(each => isUnshared(each))) is { } own)
            return $"a reference to its {own.GetType().Name}";

        return survivors.Exists(each => each is Marker) ? "a timer, task or thread that it has started" : null;
    }

    private sealed record Marker(Leftovers Owner);
}
