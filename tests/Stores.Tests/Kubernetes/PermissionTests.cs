using System.Net;
using AspireElection.Stores.Kubernetes;
using AspireElection.Tests.Servers;
using k8s;
using k8s.Models;

namespace AspireElection.Tests.Kubernetes;

/// <summary>
/// An authorization denial is reported as a missing permission, on which a worker exits, only if it persists.
/// </summary>
public sealed class PermissionTests(KubernetesServer server) : KubernetesFacts(server)
{
    private const string Denial = """leases is forbidden: User \"worker\" cannot list resource \"leases\" """;

    [Theory]
    [InlineData(HttpStatusCode.Forbidden)]
    [InlineData(HttpStatusCode.Unauthorized)]
    public async Task Denials_by_a_starting_API_server_are_not_reported_as_a_missing_permission(HttpStatusCode status)
    {
        var isStarting = true;
        using var client = CreateInterceptedClient(_ =>
            Volatile.Read(ref isStarting) ? RequestInterceptor.CreateErrorResponse(status, Denial) : null);
        var store = Store(client);
        Assert.False((await FailAsync(store)).IsPermissionDenied);
        Volatile.Write(ref isStarting, false);
        await Acquire(store, CreateCandidacy("node-1"));
    }

    [Fact]
    public async Task A_node_that_starts_before_its_role_binding_is_loaded_leads()
    {
        var reviews = 0;
        using var client = CreateInterceptedClient(request =>
            IsReview(request) && Interlocked.Increment(ref reviews) <= 12
                ? new HttpResponseMessage { Content = new StringContent("""{"spec":{},"status":{"allowed":false}}""") }
                : null);
        await Acquire(Store(client), CreateCandidacy("node-1"));
    }

    [Fact]
    public async Task A_node_leads_even_if_its_requests_are_denied_briefly_after_a_successful_access_review()
    {
        var requests = 0;
        using var client = CreateInterceptedClient(request =>
            !IsReview(request) && Interlocked.Increment(ref requests) <= 3
                ? RequestInterceptor.CreateErrorResponse(HttpStatusCode.Forbidden, Denial)
                : null);
        await Acquire(Store(client), CreateCandidacy("node-1"));
    }

    [Fact]
    public async Task The_permission_error_names_the_single_missing_RBAC_verb()
    {
        var rule = new V1PolicyRule
        {
            ApiGroups = ["coordination.k8s.io"],
            Resources = ["leases"],
            Verbs = ["create", "list", "patch"],
        };
        await GrantAsync(new V1Role { Metadata = new V1ObjectMeta { Name = "no-watch" }, Rules = [rule] });
        using var client = new k8s.Kubernetes(Server.Configuration("worker", Namespace));
        var store = Store(client);
        var expected = $"does not allow this node to watch leases in namespace '{Namespace}'";
        // The authorizer learns of a new role asynchronously.
        await Until(
            async () => await FailAsync(store) is { IsPermissionDenied: true } error &&
                error.Message.Contains(expected, StringComparison.Ordinal),
            "only one verb is missing");
    }

    [Fact]
    public async Task An_anonymous_user_who_may_not_request_an_access_review_gets_a_permission_error()
    {
        using var client = new k8s.Kubernetes(Server.Configuration(token: ""));
        var error = await FailAsync(Store(client));
        Assert.True(error.IsPermissionDenied);
        Assert.Contains("User \"system:anonymous\" cannot list", error.Message);
    }

    [Fact]
    public async Task A_namespace_that_is_being_deleted_is_not_reported_as_a_missing_permission()
    {
        await Client.CoreV1.DeleteNamespaceAsync(Namespace);
        // The API server's admission plugin learns of the namespace deletion asynchronously.
        var probe = new V1Lease { Metadata = new V1ObjectMeta { Name = "probe" } };
        await Until(
            async () => await Record.ExceptionAsync(
                () => Client.CoordinationV1.CreateNamespacedLeaseAsync(probe, Namespace, dryRun: "All")) is not null,
            "the namespace refuses new objects");
        var error = await FailAsync(Store(Client));
        Assert.False(error.IsPermissionDenied);
        Assert.Contains("because it is being terminated); check the quotas", error.Message);
    }

    private static bool IsReview(HttpRequestMessage request) =>
        request.RequestUri!.AbsolutePath.EndsWith("/selfsubjectaccessreviews", StringComparison.Ordinal);

    private k8s.Kubernetes CreateInterceptedClient(Func<HttpRequestMessage, HttpResponseMessage?> respond) =>
        new(Server.Configuration(namespaceName: Namespace), new RequestInterceptor(respond));

    private KubernetesStore Store(IKubernetes client) =>
        DisposeAfterTest(new KubernetesStore(client, Namespace, new QuickRetries()));

    private Task<StoreUnavailableException> FailAsync(KubernetesStore store) =>
        Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, CreateCandidacy("node-1")));

    /// <summary>The system clock, except that a request denied by RBAC is retried after only a millisecond.</summary>
    private sealed class QuickRetries : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var shortened = dueTime == Permissions.RetryDelay ? TimeSpan.FromMilliseconds(1) : dueTime;
            return base.CreateTimer(callback, state, shortened, period);
        }
    }
}
