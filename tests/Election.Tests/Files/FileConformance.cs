using AspireElection.Conformance;
using AspireElection.Stores;
using AspireElection.Stores.Files;
using AspireElection.Timing;

namespace AspireElection.Tests.Files;

/// <summary>
/// Runs the conformance suite on the file store. Several stores that share a folder behave like several processes.
/// </summary>
public sealed class FileConformance : StoreConformance<FileStore>
{
    private readonly string _directory = Directory.CreateTempSubdirectory("file-store-").FullName;

    private int _wipes;

    protected override Func<Task>? Wipe => WipeAsync;

    protected override bool ReclaimsOrphans => false;

    protected override TimeSpan ShortLease => TimeSpan.FromMilliseconds(600);

    protected override Task<FileStore> CreateStoreAsync() =>
        Task.FromResult(new FileStore(_directory, BootClock.Instance));

    protected override Task<int> CountWaitingAsync(string election) => Task.FromResult(
        StoreFolder.Names(
            new StoreFolder(_directory, BootClock.Instance).LeaseOf(election), WaitQueue.Extension).Count);

    private Task WipeAsync()
    {
        if (OperatingSystem.IsWindows())
        {
            // Windows does not rename a directory that is watched or contains an open file, and waiters keep their
            // files open.
            foreach (var file in Directory.GetFiles(_directory, "*", SearchOption.AllDirectories)
                .Where(f => Path.GetExtension(f) != WaitQueue.Extension))
                SharedFile.Delete(file);
            return Task.CompletedTask;
        }

        // Remove the store's folder atomically, because a waiting candidate immediately re-creates its queue file in
        // it.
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
