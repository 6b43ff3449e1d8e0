using AspireElection.Hosting;
using AspireElection.Tests.Servers;
using k8s;
using k8s.Models;

namespace AspireElection.Tests.StoredData.Stores;

/// <summary>A row is a Lease as JSON, without the metadata that the server assigns.</summary>
internal sealed class KubernetesFixtureStore(KubernetesServer server) : FixtureStore
{
    private string _namespace = "";

    public override string Name => "kubernetes";

    public override void Use(ElectionBuilder election) => election.UseKubernetes(_ => server.Client(), _namespace);

    public override async IAsyncEnumerable<FixtureRow> SaveAsync()
    {
        using var client = server.Client();
        foreach (var lease in (await client.CoordinationV1.ListNamespacedLeaseAsync(_namespace)).Items)
        {
            lease.Metadata = new() { Name = lease.Name(), Labels = lease.Labels(), Annotations = lease.Annotations() };
            yield return new(KubernetesJson.Serialize(lease));
        }
    }

    public override async Task RestoreAsync(IReadOnlyList<FixtureRow> rows)
    {
        _namespace = await server.NewNamespaceAsync();
        using var client = server.Client();
        foreach (var lease in rows.Select(row => KubernetesJson.Deserialize<V1Lease>(row[0])))
            await client.CoordinationV1.CreateNamespacedLeaseAsync(lease, _namespace);
    }
}
