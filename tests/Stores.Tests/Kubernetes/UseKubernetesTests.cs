using AspireElection.Hosting;
using AspireElection.Stores.Kubernetes;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Tests.Core;

namespace AspireElection.Stores.Tests.Kubernetes;

/// <summary>Tests <c>UseKubernetes</c> on a host, as an application would call it.</summary>
public sealed class UseKubernetesTests(KubernetesServer server) : KubernetesFacts(server)
{
    [Fact]
    public Task Hosts_configured_with_KubernetesOptions_hand_over_leadership() =>
        TwoHosts.AssertHandoverAsync(election =>
            election.UseKubernetes(new KubernetesOptions(Server.Configuration(namespaceName: Namespace))));

    [Fact]
    public Task Hosts_configured_with_an_existing_client_hand_over_leadership() =>
        TwoHosts.AssertHandoverAsync(election => election.UseKubernetes(_ => Client, Namespace));
}
