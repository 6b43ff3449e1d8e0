using System.Net;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;
using k8s;
using k8s.Models;

namespace AspireElection.Tests.Deployment;

/// <summary>Tests <c>deploy/kubernetes/</c> with a real API server and a worker, but without a cluster.</summary>
public sealed class KubernetesTests(KubernetesServer server) : IClassFixture<KubernetesServer>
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

    [Theory]
    [InlineData(true, HttpStatusCode.OK)]
    [InlineData(false, HttpStatusCode.ServiceUnavailable)]
    public async Task A_worker_elects_through_PostgreSQL_and_serves_products_only_with_the_optional_Redis(
        bool hasRedis, HttpStatusCode expected)
    {
        await using var postgres = new PostgresServer();
        await postgres.StartAsync();
        await using var redis = new RedisServer();
        var secrets = new Dictionary<string, string> { ["election-database/url"] = postgres.ConnectionString };
        if (hasRedis)
        {
            await redis.StartAsync();
            secrets["election-services/redis"] = redis.ConnectionString;
        }

        await using var worker = new WorkerProcess("", await ReadWorkerVariablesAsync(secrets));
        await worker.WaitUntilListeningAsync();
        await Wait.UntilAsync(() => worker.BecameLeader, "the worker leads", GetOutput, WorkerProcess.StartTimeout);
        Assert.Contains("election: leader-election-demo on postgres", worker.Output);
        using var http = new HttpClient();
        await Wait.UntilAsync(RespondsAsync, $"/products returns {expected}", GetOutput, WorkerProcess.StartTimeout);

        string GetOutput() => string.Join('\n', worker.Output.Concat(worker.Errors));

        async Task<bool> RespondsAsync()
        {
            using var response = await http.GetAsync($"{worker.Address}/products");
            return response.StatusCode == expected;
        }
    }

    /// <summary>Resolves the worker's variables. Like a kubelet, it fails if a required secret is missing.</summary>
    private static async Task<string[]> ReadWorkerVariablesAsync(Dictionary<string, string> secrets)
    {
        var objects = await KubernetesYaml.LoadAllFromFileAsync(
            Path.Combine(SourceFolder.Root, "deploy", "kubernetes", "workers.yaml"));
        var container = objects.OfType<V1Deployment>().Single().Spec.Template.Spec.Containers.Single();
        var variables = new List<string>();
        foreach (var variable in container.Env)
        {
            if (variable.ValueFrom?.SecretKeyRef is not { } secret)
                variables.Add($"{variable.Name}={variable.Value ?? "pod-name"}");
            else if (secrets.TryGetValue($"{secret.Name}/{secret.Key}", out var value))
                variables.Add($"{variable.Name}={value}");
            else
                Assert.True(secret.Optional, $"The pod cannot start without {secret.Name}/{secret.Key}.");
        }

        return [.. variables];
    }
}
