using AspireElection.Conformance;
using AspireElection.Stores.Kubernetes;
using AspireElection.Tests.Servers;
using k8s;
using k8s.Models;

namespace AspireElection.Tests.Kubernetes;

/// <summary>The base class for tests on a real API server. Each test has a separate namespace.</summary>
[Collection(SharedKubernetes.Name)]
public abstract class KubernetesFacts(KubernetesServer server) : StoreTestBase("night-run")
{
    protected KubernetesServer Server { get; } = server;

    protected string Namespace { get; private set; } = "";

    protected IKubernetes Client { get; private set; } = null!;

    public override async ValueTask InitializeAsync()
    {
        Client = Server.Client();
        Namespace = await Server.NewNamespaceAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Client?.Dispose();
    }

    protected KubernetesStore Store(int? port = null) => DisposeAfterTest(Server.Store(Namespace, port));

    protected Candidate Candidate(string node, TimeSpan leaseDuration, KubernetesStore? store = null) =>
        new(Election, store ?? Store(), new ElectionOptions { NodeId = node, LeaseDuration = leaseDuration });

    protected async Task<V1Lease?> LeaseAsync(string? name = null) =>
        (await Client.CoordinationV1.ListNamespacedLeaseAsync(
            Namespace, fieldSelector: $"metadata.name={name ?? Election}")).Items
            .SingleOrDefault();

    /// <summary>Grants the user <c>worker</c> a role in the test's namespace.</summary>
    protected async Task GrantAsync(V1Role role)
    {
        await Client.RbacAuthorizationV1.CreateNamespacedRoleAsync(role, Namespace);
        var binding = new V1RoleBinding
        {
            Metadata = new V1ObjectMeta { Name = role.Metadata.Name },
            RoleRef =
                new V1RoleRef { ApiGroup = "rbac.authorization.k8s.io", Kind = "Role", Name = role.Metadata.Name },
            Subjects = [new Rbacv1Subject { Kind = "User", Name = "worker", ApiGroup = "rbac.authorization.k8s.io" }],
        };
        await Client.RbacAuthorizationV1.CreateNamespacedRoleBindingAsync(binding, Namespace);
    }

    protected async Task UntilQueuedAsync(int count) => await Until(
        async () =>
            (await LeaseAsync(LeaseNames.Members(Election)))?.Metadata.Annotations?.Count(a =>
                a.Key.Contains("/w.", StringComparison.Ordinal)) == count,
        $"{count} candidates are in the queue");
}
