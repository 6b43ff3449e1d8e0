namespace AspireElection.Tests.Platforms;

/// <summary>Tests the node ID and instance ID that the environment provides.</summary>
public sealed class DefaultNodeIdTests
{
    [Theory]
    [InlineData("worker", "a=b, service.instance.id=1", "worker-1")]
    [InlineData("worker", "service.instance.id=kqxzvbnm", "worker-kqxzvbnm")]
    [InlineData("", "service.instance.id=2", "HOST-2")]
    [InlineData("worker", "", "HOST")]
    [InlineData("worker", "service.instance.id=", "HOST")]
    [InlineData("worker", "service.instance.id=a%2Fb", "HOST")]
    public void The_default_node_ID_is_the_Aspire_replica_name_or_else_the_host_name(
        string service, string attributes, string node)
    {
        var environment = new Dictionary<string, string>
        {
            ["OTEL_SERVICE_NAME"] = service,
            ["OTEL_RESOURCE_ATTRIBUTES"] = attributes,
        };

        Assert.Equal(
            node.Replace("HOST", DefaultNodeId.FromMachineName(Environment.MachineName), StringComparison.Ordinal),
            DefaultNodeId.FromEnvironment(environment.GetValueOrDefault));
    }

    [Fact]
    public void In_a_pod_the_node_ID_is_the_pod_name_and_the_location_is_its_namespace_and_node()
    {
        var pod = new Dictionary<string, string>
        {
            ["POD_NAME"] = "worker-7d9-x",
            ["POD_NAMESPACE"] = "shop",
            ["NODE_NAME"] = "machine-3",
        };
        Assert.Equal("worker-7d9-x", DefaultNodeId.FromEnvironment(pod.GetValueOrDefault));
        // These variables also occur outside Kubernetes, so they alone do not prove that the process runs in a pod.
        Assert.Null(DefaultNodeId.GetPodLocation(pod.GetValueOrDefault));
        pod["KUBERNETES_SERVICE_HOST"] = "10.0.0.1";
        Assert.Equal("shop.machine-3", DefaultNodeId.GetPodLocation(pod.GetValueOrDefault));
    }
}
