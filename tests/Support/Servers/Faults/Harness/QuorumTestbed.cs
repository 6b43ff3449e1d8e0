using AspireElection.Stores.Quorum;
using AspireElection.Timing;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// A testbed in which the nodes themselves form the quorum store. Leaders write their fencing tokens to a log in the
/// ledger.
/// </summary>
internal sealed class QuorumTestbed(int peers) : LedgerTestbed
{
    private const string Key = "the key of the faults";

    private readonly Dictionary<string, Uri> _peers = Enumerable.Range(1, peers)
        .ToDictionary(n => $"n{n}", _ => new Uri($"http://127.0.0.1:{FreePorts.Next()}"));

    public string Folder { get; } = Directory.CreateTempSubdirectory("election-faults-").FullName;

    public override string Store => "quorum";

    public override bool HasMigrations => false;

    public override string Flags =>
        $"--data-dir \"{Folder}\" --peers " +
        $"{string.Join(',', _peers.Select(p => $"{p.Key}={p.Value.GetLeftPart(UriPartial.Authority)}"))}";

    /// <summary>Only the Development environment accepts a temporary data folder.</summary>
    public override IEnumerable<string> Variables(int port) =>
        [$"ELECTION_CLUSTER_KEY={Key}", "DOTNET_ENVIRONMENT=Development"];

    public override Task<IElectionStore> OpenStoreAsync() =>
        Task.FromResult<IElectionStore>(new ReadOnlyQuorumStore(new QuorumClient(_peers, [], Key, BootClock.Instance)));

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }
}
