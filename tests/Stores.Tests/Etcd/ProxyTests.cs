using System.Diagnostics;
using AspireElection.AppHost.Servers;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Etcd;

public sealed class ProxyTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task A_lease_is_acquired_and_renewed_through_the_gRPC_proxy()
    {
        var address = $"127.0.0.1:{FreePorts.Next()}";
        using var folder = new LockFolder();
        string[] arguments =
        [
            "grpc-proxy", "start", "--endpoints", Server.ConnectionString, "--listen-addr", address, "--data-dir",
            folder.Path,
        ];
        await using var proxy = new WorkerProcess(
            new ProcessStartInfo(Programs.Require("etcd", () => ServerExecutable.Find("etcd")).Path, arguments), []);
        var options = new ElectionOptions { LeaseDuration = TestLeases.Short };
        await using var node = new Candidate(Election, Store($"http://{address}"), options);
        await node.StartAsync();
        await Wait.UntilAsync(
            () => node.Leadership?.Age > TestLeases.Short,
            "a term outlasts its first lease",
            within: TimeSpan.FromMinutes(1));
    }
}
