using AspireElection.FaultNodes.Registers;
using AspireElection.Stores.Etcd;
using AspireElection.Tests.Etcd;
using AspireElection.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// A testbed with a dedicated etcd server. Leaders write their fencing tokens to a value in the election's ledger.
/// </summary>
internal sealed class EtcdTestbed : LedgerTestbed
{
    private readonly EtcdServer _server = new();

    public override string Store => "etcd";

    public override RealServer Server => _server;

    public EtcdClient Admin { get; private set; } = null!;

    public override async Task StartAsync()
    {
        await _server.StartAsync();
        Admin = new EtcdClient(EtcdOptions.Parse(_server.ConnectionString), BootClock.Instance);
        await base.StartAsync();
    }

    public override IEnumerable<string> Variables(int port) =>
    [
        $"ConnectionStrings__etcd=http://127.0.0.1:{port}",
        $"{FaultNodes.Variables.Register}={ValueRegister.CommandName}:",
    ];

    public override Task<IElectionStore> OpenStoreAsync() =>
        Task.FromResult<IElectionStore>(new EtcdStore(EtcdOptions.Parse(_server.ConnectionString), BootClock.Instance));

    public async Task<TermRecord?> TermAsync() => (await EtcdHelpers.ReadSnapshotAsync(Admin, Election)).Term;

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Admin?.Dispose();
        await _server.DisposeAsync();
    }
}
