using AspireElection.Resources;

namespace AspireElection.Tests.AppHost;

public sealed class ReplicaNamesTests
{
    [Fact]
    public void This_version_of_Aspire_supports_naming_replicas() => Assert.True(
        ReplicaNames.TryCreateInstancesAnnotation("worker", replicas: 3) is not null,
        "Aspire changed how it stores replica names. Until ReplicaNames is updated, " +
        "replicas are named 'worker-' plus eight letters.");
}
