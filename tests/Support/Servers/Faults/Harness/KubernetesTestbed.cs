using AspireElection.FaultNodes.Registers;
using AspireElection.Tests.Servers;
using k8s;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// A testbed with a dedicated Kubernetes API server and its etcd. Leaders write their fencing tokens to a value in the
/// election's ledger.
/// </summary>
internal sealed class KubernetesTestbed : LedgerTestbed
{
    private readonly KubernetesServer _server = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("election-kubeconfigs-").FullName;

    public override string Store => "kubernetes";

    public override IFaultableServer Server => _server;

    public EtcdServer Etcd => _server.Etcd;

    public IKubernetes Client() => _server.Client();

    public override async Task StartAsync()
    {
        await _server.StartWithEtcdAsync();
        await base.StartAsync();
    }

    public override IEnumerable<string> Variables(int port) =>
        [
            $"KUBECONFIG={KubernetesServer.Kubeconfig(_folder, port)}",
            $"{FaultNodes.Variables.Register}={ValueRegister.CommandName}:",
        ];

    public override Task<IElectionStore> OpenStoreAsync() => Task.FromResult<IElectionStore>(_server.Store());

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await _server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
