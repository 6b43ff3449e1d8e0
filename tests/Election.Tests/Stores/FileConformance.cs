using AspireElection.Conformance;
using AspireElection.Stores.Files;
using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>Several stores on one folder are to each other as several processes are.</summary>
public sealed class FileConformance : StoreConformance<FileStore>
{
    private readonly string _directory = Directory.CreateTempSubdirectory("file-store-").FullName;

    private int _wipes;

    protected override Func<Task>? Wipe => WipeAsync;

    protected override bool ReclaimsOrphans => false;

    protected override TimeSpan Lease => TimeSpan.FromMilliseconds(600);

    protected override Task<FileStore> CreateStoreAsync() => Task.FromResult(new FileStore(_directory, BootClock.Instance));

    protected override Task<int> CountWaitingAsync(string election)
    {
        // The first candidate creates the directory, possibly on another thread.
        var directory = new StoreFolder(_directory, BootClock.Instance).SeatOf(election);
        return Task.FromResult(Directory.Exists(directory) ? Directory.GetFiles(directory, "*.waiter").Length : 0);
    }

    private Task WipeAsync()
    {
        if (OperatingSystem.IsWindows())
        {
            // Windows does not rename a directory that is watched or contains an open file, and waiters keep their files open.
            foreach (var file in Directory.GetFiles(_directory, "*", SearchOption.AllDirectories).Where(f => Path.GetExtension(f) != WaitingLine.Extension))
                SharedFile.Delete(file);
            return Task.CompletedTask;
        }

        // In one step: who waits puts its file into the folder again at once.
        Directory.Move(Path.Combine(_directory, "aspire-election"), Path.Combine(_directory, $"wiped-{++_wipes}"));
        return Task.CompletedTask;
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        // Cancelled campaigns close their files asynchronously, and Windows does not delete a waiter's open file.
        SharedFile.Retry(() => Directory.Delete(_directory, recursive: true));
    }
}
