using AspireElection.Stores.Tests.Servers;
using AspireElection.Tests.Mutants;
using AspireElection.Workers;

namespace AspireElection.Stores.Tests.Deployment;

/// <summary>Validates <c>deploy/kubernetes/</c> against a real API server without a cluster.</summary>
[Collection(SharedKubernetes.Name), Suite(TestSuite.Packaging)]
public sealed class KubernetesTests(KubernetesServer server)
{
    [Fact]
    public async Task The_Kubernetes_API_server_accepts_every_deployment_resource()
    {
        using var home = new LockFolder();
        var output = await Command.SucceedAsync(
            Command.Tool("kubectl"),
            [
                $"--server=https://127.0.0.1:{server.Port}", "--insecure-skip-tls-verify", "--token=admin",
                "apply", "--dry-run=server", "-f", Path.Combine(SourceFolder.Root, "deploy", "kubernetes"),
            ],
            ("HOME", home.Path), ("KUBECONFIG", null));
        Assert.Equal(
            [
                "deployment.apps/dashboard",
                "deployment.apps/worker",
                "role.rbac.authorization.k8s.io/election",
                "rolebinding.rbac.authorization.k8s.io/election",
                "service/dashboard", "service/worker", "serviceaccount/election",
            ],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => l.Split(' ')[0])
                .Order(StringComparer.Ordinal));
    }
}
