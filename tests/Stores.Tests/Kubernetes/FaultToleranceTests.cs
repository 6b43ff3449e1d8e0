using System.Net;
using AspireElection.Stores.Kubernetes;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using k8s;
using k8s.Models;

namespace AspireElection.Tests.Kubernetes;

/// <summary>
/// Elections tolerate watches that end, busy servers, expired credentials and edits by other clients.
/// </summary>
public sealed class FaultToleranceTests(KubernetesServer server) : KubernetesFacts(server)
{
    /// <summary>
    /// The watch event that the API server sends when the resource version to watch from has expired.
    /// </summary>
    private const string VersionExpired =
        """{"type":"ERROR","object":{"kind":"Status","apiVersion":"v1","metadata":""" +
        """{},"status":"Failure","message":"too old resource version: 1 (200)","reason":"Expired","code":410}}""" +
        "\n";

    /// <summary>A progress event, which some servers and proxies send unrequested before a watch ends.</summary>
    private const string Bookmark =
        """{"type":"BOOKMARK","object":{"kind":"Lease","apiVersion":"coordination.k8s.io/v1","metadata":""" +
        """{"resourceVersion":"999999999"},"spec":{}}}""" +
        "\n";

    [Theory]
    [InlineData("")]
    [InlineData(VersionExpired)]
    [InlineData(Bookmark)]
    public async Task A_watch_that_ends_without_a_lease_event_is_restarted(string watchBody)
    {
        var watches = 0;
        using var client = CreateInterceptedClient(request =>
        {
            if (!RequestInterceptor.IsWatch(request))
                return null;
            var number = Interlocked.Increment(ref watches);
            if (number == 3)
                RequestInterceptor.SetQueryParameter(request, "timeoutSeconds", "1");
            return number < 3 ? new HttpResponseMessage { Content = new StringContent(watchBody) } : null;
        });
        await using var store = new KubernetesStore(client, Namespace);
        var one = Store();
        var held = await Acquire(one, CreateCandidacy("node-1"));
        var waiting = store.AcquireAsync(CreateCandidacy("node-2"), default).AsTask();
        await using var sightings = store.ObserveAsync(Election, default).GetAsyncEnumerator();
        Assert.True(await sightings.MoveNextAsync());
        Assert.Equal("node-1", sightings.Current.Leader?.NodeId);
        var nextSighting = sightings.MoveNextAsync().AsTask();
        await Until(() => Volatile.Read(ref watches) > 3, "the fourth watch starts");
        Assert.False(
            nextSighting.IsCompleted || waiting.IsCompleted,
            "A change was reported although the lease did not change.");
        await one.ReleaseAsync(held.Term, default);
        await waiting.WaitAsync(WaitTimeout);
        Assert.True(await nextSighting.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task A_request_to_a_busy_server_is_retried_within_the_timeout()
    {
        var requests = 0;
        using var client = CreateInterceptedClient(request =>
            RequestInterceptor.IsWatch(request) || Interlocked.Increment(ref requests) % 3 == 0 ? null
                : requests % 3 == 1
                    ? RequestInterceptor.CreateErrorResponse(
                        HttpStatusCode.TooManyRequests, "too many requests, please try again later")
                : RequestInterceptor.CreateErrorResponse(
                    HttpStatusCode.InternalServerError, "etcdserver: request timed out"));
        await using var store = new KubernetesStore(client, Namespace);
        var held = await Acquire(store, CreateCandidacy("node-1", TimeSpan.FromSeconds(30)));
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(held.Term, TimeSpan.FromSeconds(30), default));
        await store.WriteAsync(held.Term, "key", "value", default);
        Assert.Equal("value", (await store.ReadAsync(Election, "", default))["key"]);
        await store.ReleaseAsync(held.Term, default);
        await Acquire(Store(), CreateCandidacy("node-2"));
    }

    [Fact]
    public async Task A_lease_is_reclaimed_by_its_holder_if_the_response_to_the_write_was_lost()
    {
        var lost = false;
        using var client = CreateInterceptedClient(_ => null, (request, response) =>
        {
            if (lost || request.Method != HttpMethod.Post ||
                !request.RequestUri!.AbsolutePath.EndsWith("/leases", StringComparison.Ordinal))
                return response;
            lost = true;
            return RequestInterceptor.CreateErrorResponse(
                HttpStatusCode.GatewayTimeout, "Timeout: request did not complete within requested timeout");
        });
        await using var store = new KubernetesStore(client, Namespace);
        var held = await Acquire(store, CreateCandidacy("node-1"));
        Assert.True(lost);
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(held.Term, TimeSpan.FromMinutes(1), default));
    }

    [Fact]
    public async Task An_expired_service_account_token_is_reloaded_from_its_file()
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "expired");
        var configuration = Server.Configuration(namespaceName: Namespace);
        configuration.TokenProvider = new ServiceAccountToken(file);
        await using var store = new KubernetesStore(new KubernetesOptions(configuration));
        var error =
            await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, CreateCandidacy("node-1")));
        Assert.Contains("(401: Unauthorized); unless it is still starting, renew", error.Message);
        Assert.False(error.IsPermissionDenied);
        await File.WriteAllTextAsync(file, "admin\n");
        var held = await Acquire(store, CreateCandidacy("node-1"));
        File.Delete(file);
        error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            store.RenewAsync(held.Term, TimeSpan.FromMinutes(1), default).AsTask());
        Assert.Contains("this node's token cannot be read", error.Message);
        Assert.Contains(file, error.Message);
    }

    [Fact]
    public async Task A_lease_whose_holder_was_removed_manually_is_not_granted_before_it_expires()
    {
        var held = await Store()
            .AcquireAsync(CreateCandidacy("node-1", TestLeases.ForDirectCalls), default)
            .AsTask()
            .WaitAsync(WaitTimeout);
        var patch = new V1Patch("""{"spec":{"holderIdentity":""}}""", V1Patch.PatchType.MergePatch);
        await Client.CoordinationV1.PatchNamespacedLeaseAsync(patch, Election, Namespace);
        var next = await Acquire(Store(), CreateCandidacy("node-2"));
        Assert.True(next.AnchoredAt >= held.AnchoredAt + TestLeases.ForDirectCalls.ToTicksOf(BootClock.Instance));
    }

    [Fact]
    public async Task Lease_metadata_set_by_other_clients_is_preserved()
    {
        var lease = new V1Lease
        {
            Metadata = new V1ObjectMeta { Name = Election, Labels = new Dictionary<string, string> { ["team"] = "a" } },
            Spec = new V1LeaseSpec(),
        };
        await Client.CoordinationV1.CreateNamespacedLeaseAsync(lease, Namespace);
        var store = Store();
        var held = await Acquire(store, CreateCandidacy("node-1"));
        await store.ReleaseAsync(held.Term, default);
        Assert.Equal("a", (await LeaseAsync())!.Metadata.Labels["team"]);
    }

    private k8s.Kubernetes CreateInterceptedClient(
        Func<HttpRequestMessage, HttpResponseMessage?> respond,
        Func<HttpRequestMessage, HttpResponseMessage, HttpResponseMessage>? modifyResponse = null) =>
        new(Server.Configuration(namespaceName: Namespace), new RequestInterceptor(respond, modifyResponse));
}
