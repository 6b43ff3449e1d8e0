using AspireElection.Conformance;
using AspireElection.Stores.Kubernetes;
using AspireElection.Tests.Servers;
using k8s;

namespace AspireElection.Tests.Kubernetes;

/// <summary>
/// Runs the conformance suite on a real API server. An election stores nothing but Leases, so deleting them simulates
/// data loss.
/// </summary>
[Suite(TestSuite.Conformance)]
public sealed class KubernetesConformance(KubernetesServer server)
    : StoreConformance<KubernetesStore>, IClassFixture<KubernetesServer>
{
    private string _namespace = "";

    protected override Func<Task>? Wipe => WipeAsync;

    public override async ValueTask InitializeAsync() => _namespace = await server.NewNamespaceAsync();

    protected override Task<KubernetesStore> CreateStoreAsync() => Task.FromResult(server.Store(_namespace));

    protected override async Task<int> CountWaitingAsync(string election)
    {
        using var client = server.Client();
        var leases = await client.CoordinationV1.ListNamespacedLeaseAsync(
            _namespace, fieldSelector: $"metadata.name={LeaseNames.Members(election)}");
        return leases.Items.SelectMany(l => l.Metadata.Annotations ?? new Dictionary<string, string>())
            .Count(a => a.Key.Contains("/w.", StringComparison.Ordinal));
    }

    private async Task WipeAsync()
    {
        using var client = server.Client();
        await client.CoordinationV1.DeleteCollectionNamespacedLeaseAsync(_namespace);
    }
}
