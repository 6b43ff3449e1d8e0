using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using AspireElection.Stores.Kubernetes;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Kubernetes;

/// <summary>A request is not repeated before the time that the server names in <c>Retry-After</c>.</summary>
public sealed class RetryAfterTests(KubernetesServer server) : KubernetesFacts(server)
{
    [Theory]
    [InlineData(HttpStatusCode.TooManyRequests, false)]
    [InlineData(HttpStatusCode.ServiceUnavailable, true)]
    public async Task A_refused_request_is_repeated_after_the_Retry_After_delay(HttpStatusCode status, bool isWatch)
    {
        var sentAt = new ConcurrentQueue<long>();
        using var client = CreateInterceptedClient(request =>
        {
            if (request.Method != HttpMethod.Get || RequestInterceptor.IsWatch(request) != isWatch)
                return null;
            sentAt.Enqueue(Clock.GetTimestamp());
            return sentAt.Count == 1 ? CreateErrorResponse(status, TimeSpan.FromSeconds(2)) : null;
        });
        await using var store = new KubernetesStore(client, Namespace);
        await using var sightings = store.ObserveAsync(Election, TestCancellation).GetAsyncEnumerator();
        Assert.True(await sightings.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        await Until(() => sentAt.Count >= 2, "the request is repeated");
        // The bound is slightly below the Retry-After delay because timers are coarser than timestamps.
        Assert.True(Clock.GetElapsedTime(sentAt.First(), sentAt.ElementAt(1)) > TimeSpan.FromSeconds(1.9));
    }

    [Fact]
    public async Task A_Retry_After_delay_beyond_the_request_timeout_fails_a_renewal_with_the_servers_message()
    {
        var (isBusy, requests) = (false, 0);
        using var client = CreateInterceptedClient(request =>
        {
            if (!Volatile.Read(ref isBusy) || request.Method != HttpMethod.Patch)
                return null;
            Interlocked.Increment(ref requests);
            return CreateErrorResponse(HttpStatusCode.TooManyRequests, TimeSpan.FromDays(100));
        });
        await using var store = new KubernetesStore(client, Namespace);
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        Volatile.Write(ref isBusy, true);
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => store.RenewAsync(grant.Term, TestLeases.Short, TestCancellation).AsTask().WaitAsync(WaitTimeout));
        Assert.Contains("(429: try again later)", error.Message);
        Assert.Equal(1, requests);
    }

    private static HttpResponseMessage CreateErrorResponse(HttpStatusCode status, TimeSpan delay)
    {
        var response = RequestInterceptor.CreateErrorResponse(status, "try again later");
        response.Headers.RetryAfter = new RetryConditionHeaderValue(delay);
        return response;
    }

    private k8s.Kubernetes CreateInterceptedClient(Func<HttpRequestMessage, HttpResponseMessage?> respond) =>
        new(Server.Configuration(namespaceName: Namespace), new RequestInterceptor(respond));
}
