using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using AspireElection.Stores.Kubernetes;
using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Stores.Tests.Kubernetes;

/// <summary>A request is not repeated before the time that the server names in <c>Retry-After</c>.</summary>
public sealed class RetryAfterTests(KubernetesServer server) : KubernetesFacts(server)
{
    [Theory]
    [InlineData(HttpStatusCode.TooManyRequests, false)]
    [InlineData(HttpStatusCode.ServiceUnavailable, true)]
    public async Task A_refused_request_is_repeated_after_the_requested_delay(HttpStatusCode status, bool isWatch)
    {
        var sentAt = new ConcurrentQueue<long>();
        using var client = Tampered(request =>
        {
            if (request.Method != HttpMethod.Get || Tampering.IsWatch(request) != isWatch)
                return null;
            sentAt.Enqueue(Clock.GetTimestamp());
            return sentAt.Count == 1 ? Refusal(status, TimeSpan.FromSeconds(2)) : null;
        });
        await using var store = new KubernetesStore(client, Space);
        await using var sightings = store.ObserveAsync(Election, Ending).GetAsyncEnumerator();
        Assert.True(await sightings.MoveNextAsync().AsTask().WaitAsync(Bound));
        await Until(() => sentAt.Count >= 2, "the request is repeated");
        // Timers are coarser than timestamps.
        Assert.True(Clock.GetElapsedTime(sentAt.First(), sentAt.ElementAt(1)) > TimeSpan.FromSeconds(1.9));
    }

    [Fact]
    public async Task A_delay_beyond_the_timeout_fails_a_renewal_with_the_servers_message()
    {
        var (isBusy, requests) = (false, 0);
        using var client = Tampered(request =>
        {
            if (!Volatile.Read(ref isBusy) || request.Method != HttpMethod.Patch)
                return null;
            Interlocked.Increment(ref requests);
            return Refusal(HttpStatusCode.TooManyRequests, TimeSpan.FromDays(100));
        });
        await using var store = new KubernetesStore(client, Space);
        var grant = await Acquire(store, Stand("node-1"));
        Volatile.Write(ref isBusy, true);
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => store.RenewAsync(grant.Term, TestLeases.Short, Ending).AsTask().WaitAsync(Bound));
        Assert.Contains("(429: try again later)", error.Message);
        Assert.Equal(1, requests);
    }

    private static HttpResponseMessage Refusal(HttpStatusCode status, TimeSpan delay)
    {
        var response = Tampering.Refusal(status, "try again later");
        response.Headers.RetryAfter = new RetryConditionHeaderValue(delay);
        return response;
    }

    private k8s.Kubernetes Tampered(Func<HttpRequestMessage, HttpResponseMessage?> respond) =>
        new(Server.Configuration(space: Space), new Tampering(respond));
}
