using AspireElection.Stores.Files;
using AspireElection.Timing;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// A testbed for the file store in a temporary folder. Leaders write their fencing tokens to a log in the election's
/// ledger.
/// </summary>
internal sealed class FileTestbed : LedgerTestbed
{
    public string Folder { get; } = Directory.CreateTempSubdirectory("election-faults-").FullName;

    public override string Store => "file";

    public override string Flags => $"--lock-dir \"{Folder}\"";

    public override IEnumerable<string> Variables(int port) => [];

    public override Task<IElectionStore> OpenStoreAsync() =>
        Task.FromResult<IElectionStore>(new FileStore(Folder, BootClock.Instance));

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }
}
