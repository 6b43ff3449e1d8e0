using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;
using k8s;
using k8s.Models;

namespace AspireElection.Tests.Kubernetes;

/// <summary>
/// Runs workers with exactly the permissions that <c>deploy/kubernetes/role.yaml</c> grants, and without them.
/// </summary>
public sealed class WorkerTests(KubernetesServer server) : KubernetesFacts(server)
{
    private static readonly TimeSpan s_startupTimeout = TimeSpan.FromMinutes(1);

    private readonly string _folder = Directory.CreateTempSubdirectory("election-kubeconfig-").FullName;

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task The_permissions_of_the_shipped_RBAC_role_are_sufficient_for_workers()
    {
        var objects = await KubernetesYaml.LoadAllFromFileAsync(
            Path.Combine(SourceFolder.Root, "deploy", "kubernetes", "role.yaml"));
        var (role, binding) = (objects.OfType<V1Role>().Single(), objects.OfType<V1RoleBinding>().Single());
        Assert.Equal((role.Kind, role.Metadata.Name), (binding.RoleRef.Kind, binding.RoleRef.Name));
        await GrantAsync(role);
        // The server's authorizer learns of a new role asynchronously.
        var review = new V1SubjectAccessReview
        {
            Spec = new V1SubjectAccessReviewSpec
            {
                User = "worker",
                ResourceAttributes = new V1ResourceAttributes
                {
                    Group = "coordination.k8s.io",
                    Resource = "leases",
                    Verb = "list",
                    NamespaceProperty = Namespace,
                },
            },
        };
        await Until(
            async () => (await Client.AuthorizationV1.CreateSubjectAccessReviewAsync(review)).Status.Allowed,
            "the role is in effect");

        await using var first = await WorkerInProcess.StartAsync(Flags("n1"));
        await first.WaitUntilLeaderAsync();
        await using var second = await WorkerInProcess.StartAsync(Flags("n2"));
        await Wait.UntilAsync(
            async () => (await second.JsonAsync("/election"))[0].GetProperty("members").GetArrayLength() == 2,
            "two members are listed");
        await Wait.UntilAsync(
            async () => (await second.JobsAsync()).GetArrayLength() > 0, "the job states are listed");
        await first.StopAsync();
        await second.WaitUntilLeaderAsync();
    }

    [Fact, Suite(TestSuite.Timing)]
    public async Task A_killed_leader_on_the_same_machine_is_replaced_before_its_lease_expires()
    {
        await using var first = new WorkerProcess(Flags("n1", "admin", "60s"));
        await Wait.UntilAsync(() => first.BecameLeader, "the first leads", within: s_startupTimeout);
        await using var second = new WorkerProcess(Flags("n2", "admin", "60s"));
        await Wait.UntilAsync(
            () => second.Output.Any(l => l.Contains("NEW LEADER n1", StringComparison.Ordinal)),
            "the second follows",
            within: s_startupTimeout);
        Signal.Send(first.Id, Signal.Kill);
        await Until(() => second.BecameLeader, "the second leads");
    }

    [Fact]
    public async Task A_missing_permission_is_logged_with_its_remedy()
    {
        await using var worker = new WorkerProcess(Flags("n1"));
        var refusal = $"denies this node access: kubernetes https://127.0.0.1:{Server.Port}";
        const string Remedy = "grant it the verbs create, list, watch and patch on leases, as in deploy/kubernetes";

        await Wait.UntilAsync(
            () => worker.Errors.Any(line => line.Contains(refusal) && line.Contains(Remedy)),
            "the log names the permissions",
            () => string.Join('\n', worker.Errors),
            s_startupTimeout);
    }

    [Fact]
    public async Task A_start_that_waits_for_migrations_logs_a_missing_permission()
    {
        await using var worker = new WorkerProcess(
            Flags("n1"), $"ConnectionStrings__sqlite=Data Source={Path.Combine(_folder, "products.db")}");

        await Wait.UntilAsync(
            () => worker.Errors.Any(line => line.Contains("deploy/kubernetes/role.yaml", StringComparison.Ordinal)),
            "the log names the remedy",
            () => string.Join('\n', worker.Errors),
            s_startupTimeout);
    }

    private string Flags(string node, string token = "worker", string leaseDuration = "6s") =>
        $"--store kubernetes --kubeconfig {KubernetesServer.Kubeconfig(_folder, Server.Port, token)} --namespace " +
        $"{Namespace} --node-id {node} --lease-duration {leaseDuration}";
}
