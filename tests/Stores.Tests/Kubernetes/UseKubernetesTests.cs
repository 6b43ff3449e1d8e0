using AspireElection.Hosting;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Kubernetes;

/// <summary>Tests <c>UseKubernetes</c> on a host, as an application would call it.</summary>
public sealed class UseKubernetesTests(KubernetesServer server) : KubernetesFacts(server)
{
    [Fact]
    public async Task Hosts_configured_with_a_kubeconfig_and_a_namespace_hand_over_a_Lease_in_that_namespace()
    {
        using var folder = new LockFolder();
        var kubeconfig = KubernetesServer.Kubeconfig(folder.Path, Server.Port);

        await TwoHosts.AssertHandoverAsync(election => election.UseKubernetes(options =>
        {
            options.KubeConfigPath = kubeconfig;
            options.Namespace = Namespace;
        }));

        Assert.NotNull(await LeaseAsync("jobs"));
    }

    [Fact]
    public Task Hosts_configured_with_an_existing_client_hand_over_leadership() =>
        TwoHosts.AssertHandoverAsync(election => election.UseKubernetes(_ => Client, Namespace));
}
