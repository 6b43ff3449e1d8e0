using AspireElection.Conformance;
using AspireElection.Stores.Kubernetes;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Simulation;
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

    [Fact]
    public async Task The_applications_values_leave_room_for_job_states()
    {
        var store = await OpenStoreAsync();
        var grant = await Acquire(store, CreateCandidacy("node-1"));

        await FullLedger.AssertJobStatesStillFitAsync<ArgumentException>(store, grant.Term);
    }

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
