using AspireElection.Conformance;
using AspireElection.Stores;
using AspireElection.Stores.Files;
using AspireElection.Timing;

namespace AspireElection.Tests.Files;

/// <summary>Base class that gives each test a separate temporary folder and exposes the store's paths in it.</summary>
public abstract class FolderFixture() : StoreTestBase("jobs")
{
    protected string Folder { get; } = Directory.CreateTempSubdirectory("file-store-").FullName;

    protected string LeaseDirectory => Layout.LeaseOf(Election);

    internal StoreFolder Layout => new(Folder, BootClock.Instance);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        SharedFile.Retry(() => Directory.Delete(Folder, recursive: true));
    }

    protected FileStore CreateStore(TimeProvider? clock = null) =>
        DisposeAfterTest(new FileStore(Folder, clock ?? Clock));

    protected string TermFile(long number) => Path.Combine(LeaseDirectory, $"{number:D16}.term");

    protected Task UntilWaiting(int count) =>
        Until(
            () => Directory.Exists(LeaseDirectory) && Directory.GetFiles(LeaseDirectory, "*.waiter").Length == count,
            $"{count} candidates are in the wait queue");
}
