using AspireElection.Timing;

namespace AspireElection.Stores.Files;

/// <summary>
/// The process-wide watcher of a folder, shared by all stores and elections in it. The operating system allows few
/// watchers (typically 128 on Linux), and a process may join thousands of elections.
/// </summary>
/// <remarks>Notifications are only hints and can be lost, so listeners must also poll.</remarks>
internal sealed class FolderWatch
{
    /// <summary>
    /// Listeners poll about this often, so those that ask for a restart within this time have missed the same
    /// notifications. A restart visits the subfolder of every election.
    /// </summary>
    private static readonly TimeSpan RestartInterval = TimeSpan.FromSeconds(2);

    private static readonly Lock Gate = new();
    private static readonly Dictionary<string, FolderWatch> Shared = new(StringComparer.Ordinal);

    private readonly string _path;
    private readonly Dictionary<string, List<Action<string>>> _listeners = new(StringComparer.Ordinal);
    private FileSystemWatcher? _watcher;
    private int _referenceCount;
    private long _nextRestartAt = long.MinValue;

    private FolderWatch(string path) => _path = path;

    /// <summary>Gets the shared watch of a folder. Call <see cref="Return"/> exactly once when done.</summary>
    public static FolderWatch Rent(string path)
    {
        lock (Gate)
        {
            if (!Shared.TryGetValue(path, out var watch))
            {
                Shared[path] = watch = new FolderWatch(path);
                watch.Start();
            }

            watch._referenceCount++;
            return watch;
        }
    }

    public void Return()
    {
        FileSystemWatcher? last = null;
        lock (Gate)
        {
            if (--_referenceCount == 0)
            {
                Shared.Remove(_path);
                (last, _watcher) = (_watcher, null);
            }
        }

        last?.Dispose();
    }

    /// <summary>
    /// Calls <paramref name="changed"/> with the name of each file that is created, changed or deleted in a subfolder.
    /// </summary>
    public IDisposable Listen(string child, Action<string> changed)
    {
        lock (_listeners)
        {
            if (!_listeners.TryGetValue(child, out var listeners))
                _listeners[child] = listeners = [];
            listeners.Add(changed);
        }

        return new Listener(this, child, changed);
    }

    /// <summary>Re-creates the watcher after a poll found a change that it did not report.</summary>
    public void Restart(TimeProvider clock)
    {
        var due = Interlocked.Read(ref _nextRestartAt);
        if (clock.GetTimestamp() < due ||
            Interlocked.CompareExchange(ref _nextRestartAt, clock.After(RestartInterval), due) != due)
            return;
        FileSystemWatcher? stale;
        lock (Gate)
        {
            if (_referenceCount == 0)
                return;
            (stale, _watcher) = (_watcher, null);
            Start();
        }

        stale?.Dispose();
        NotifyAll();
    }

    private void Start()
    {
        try
        {
            var watcher = new FileSystemWatcher(_path)
            {
                IncludeSubdirectories = true,
                NotifyFilter = NotifyFilters.FileName | NotifyFilters.DirectoryName | NotifyFilters.LastWrite,
            };
            watcher.Created += (_, e) => Notify(e.Name);
            watcher.Changed += (_, e) => Notify(e.Name);
            watcher.Deleted += (_, e) => Notify(e.Name);
            watcher.Renamed += (_, e) => Notify(e.Name);
            watcher.Error += (_, _) => NotifyAll();
            watcher.EnableRaisingEvents = true;
            _watcher = watcher;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The system has no watchers left, or the folder was deleted. Listeners fall back to polling.
        }
    }

    private void Notify(string? name)
    {
        if (name is null)
            return;
        var child = name.IndexOf(Path.DirectorySeparatorChar, StringComparison.Ordinal) is var separator and >= 0
            ? name[..separator]
            : name;
        Action<string>[] listeners;
        lock (_listeners)
            listeners = _listeners.TryGetValue(child, out var found) ? [.. found] : [];
        foreach (var listener in listeners)
            listener(name);
    }

    private void NotifyAll()
    {
        Action<string>[] all;
        lock (_listeners)
            all = [.. _listeners.Values.SelectMany(l => l)];
        foreach (var listener in all)
            listener(string.Empty);
    }

    private sealed class Listener(FolderWatch watch, string child, Action<string> changed) : IDisposable
    {
        public void Dispose()
        {
            lock (watch._listeners)
            {
                if (watch._listeners.TryGetValue(child, out var listeners) && listeners.Remove(changed) &&
                    listeners.Count == 0)
                    watch._listeners.Remove(child);
            }
        }
    }
}
