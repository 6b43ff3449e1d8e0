using AspireElection.FaultNodes.Registers;
using AspireElection.Stores.AzureBlob;
using AspireElection.Tests.Servers;
using Azure.Storage.Blobs;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// The blob store on a dedicated Azurite. Leaders write their fencing tokens to a value in the election's ledger.
/// </summary>
internal sealed class AzuriteTestbed : LedgerTestbed, IRecordTestbed
{
    private readonly AzuriteServer _server = new();

    public override string Store => "azurite";

    public override string WorkerStore => "memory";

    public override RealServer Server => _server;

    /// <remarks>At the usual rate, the register's reads and writes would keep Azurite's only thread busy.</remarks>
    public override TimeSpan RegisterPollInterval => TimeSpan.FromMilliseconds(100);

    public override async Task StartAsync()
    {
        await _server.StartAsync();
        await base.StartAsync();
    }

    public override IEnumerable<string> Variables(int port) =>
    [
        $"{FaultNodes.Variables.BlobStore}={_server.ConnectionStringFor(port)}",
        $"{FaultNodes.Variables.Register}={ValueRegister.CommandName}:",
        $"{FaultNodes.Variables.WriteInterval}={RegisterPollInterval.TotalMilliseconds}",
    ];

    public Task WipeAsync() => new BlobContainerClient(_server.ConnectionString, "elections").DeleteAsync();

    public Task RestartEmptyAsync() => _server.RestartAsync(keepData: false);

    public override Task<IElectionStore> OpenStoreAsync() =>
        Task.FromResult<IElectionStore>(AzureBlobStore.Create(_server.ConnectionString));

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await _server.DisposeAsync();
    }
}
