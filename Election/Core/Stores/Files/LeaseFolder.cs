using System.Text;
using AspireElection.Timing;

namespace AspireElection.Stores.Files;

/// <summary>The on-disk folder of one lease.</summary>
internal sealed class LeaseFolder(string election, StoreFolder folder, Func<FolderWatch> watch) : ILeaseFolder
{
    private readonly string _path = folder.LeaseOf(election);

    public ValueTask<IReadOnlyList<string>> ListAsync(string extension) =>
        Run(() => StoreFolder.Names(_path, extension));

    public ValueTask<bool> ExistsAsync(string name) => Run(() => File.Exists(PathOf(name)));

    public ValueTask<string?> ReadAsync(string name) => Run(() => SharedFile.TryRead(PathOf(name)));

    public ValueTask<ILeaseFile?> CreateAsync(string name, bool locked) => Run<ILeaseFile?>(() =>
    {
        Directory.CreateDirectory(_path);
        try
        {
            return new OpenFile(folder, SharedFile.Retry(() => locked
                ? new FileStream(
                    PathOf(name), FileMode.CreateNew, FileAccess.Write, FileShare.None, 1, FileOptions.DeleteOnClose)
                : new FileStream(PathOf(name), FileMode.CreateNew, FileAccess.Write, SharedFile.Unrestricted, 0)));
        }
        catch (IOException) when (File.Exists(PathOf(name)))
        {
            return null;
        }
    });

    public ValueTask<bool> IsLockedAsync(string name) => Run(() =>
    {
        try
        {
            using var free = new FileStream(PathOf(name), FileMode.Open, FileAccess.Read, SharedFile.Unrestricted);
            return false;
        }
        catch (FileNotFoundException)
        {
            // The owner closed the file, which deleted it.
            return false;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Either the owner is alive and holds the lock, or the state cannot be determined.
            return true;
        }
    });

    public ValueTask ReplaceAsync(string name, string text) => folder.Run(() => folder.Replace(PathOf(name), text));

    public ValueTask DeleteAsync(string name) => folder.Run(() => SharedFile.Delete(PathOf(name)));

    public ValueTask DeleteObsoleteAsync(string name) => folder.Run(() => SharedFile.DeleteUnlessBusy(PathOf(name)));

    public IDisposable Listen(Action changed)
    {
        folder.Use(() => Directory.CreateDirectory(_path));
        return watch().Listen(Path.GetFileName(_path), name =>
        {
            // A new waiter does not affect existing ones, but a waiter that leaves may have been ahead of them.
            if (!name.EndsWith(WaitQueue.Extension, StringComparison.Ordinal) ||
                !File.Exists(Path.Combine(folder.Leases, name)))
                changed();
        });
    }

    public void RestartListening() => watch().Restart(BootClock.Instance);

    private string PathOf(string name) => Path.Combine(_path, name);

    private ValueTask<T> Run<T>(Func<T> step) => ValueTask.FromResult(folder.Use(step));

    private sealed class OpenFile(StoreFolder folder, FileStream stream) : ILeaseFile
    {
        public string Name { get; } = Path.GetFileName(stream.Name);

        public ValueTask WriteAsync(string text) => folder.Run(() => stream.Write(Encoding.UTF8.GetBytes(text)));

        public void Dispose() => stream.Dispose();
    }
}
