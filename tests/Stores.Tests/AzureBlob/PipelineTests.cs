using System.Collections.Concurrent;
using System.Net;
using AspireElection.Stores.AzureBlob;
using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Storage.Blobs;

namespace AspireElection.Tests.AzureBlob;

/// <summary>
/// Tests what Azurite cannot produce. The SDK's real pipeline runs over a transport that opens no connection.
/// </summary>
public sealed class PipelineTests : IDisposable
{
    private const string Primary = "account.blob.invalid";

    private readonly ScriptedHandler _server = new();
    private readonly BlobClientOptions _options;

    public PipelineTests() => _options = new()
    {
        Transport = new HttpClientTransport(_server),
        GeoRedundantSecondaryUri = new("https://account-secondary.blob.invalid"),
        Retry = { Delay = TimeSpan.Zero },
    };

    private static Uri Url => new($"https://{Primary}/elections");

    public void Dispose() => _server.Dispose();

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_failed_read_is_not_retried_although_the_client_has_retries_and_a_secondary(bool isTransport)
    {
        _server.Respond = _ => isTransport ? throw new HttpRequestException("reset") : CreateResponse(503, "Busy");

        await Assert.ThrowsAsync<StoreUnavailableException>(ReadAsync);

        Assert.Equal([Primary], _server.Hosts);
    }

    [Fact]
    public async Task A_response_of_the_secondary_is_refused_if_a_custom_policy_retries_there()
    {
        _options.RetryPolicy = new RetryOncePolicy();
        _server.Respond = request =>
            request.RequestUri!.Host == Primary ? CreateResponse(503, "Busy") : CreateResponse(404, "BlobNotFound");

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(ReadAsync);

        Assert.Contains("account-secondary", error.Message);
    }

    [Theory]
    [InlineData(409, "BlobImmutableDueToPolicy", "without a retention policy")]
    [InlineData(409, "BlobImmutableDueToLegalHold", "legal hold")]
    [InlineData(403, "AuthorizationPermissionMismatch", "Storage Blob Data Contributor")]
    [InlineData(403, "AuthenticationFailed", "has not expired")]
    [InlineData(403, "InsufficientAccountPermissions", "read-only")]
    [InlineData(404, "ResourceNotFound", "a token credential")]
    [InlineData(404, null, "Blob service endpoint")]
    [InlineData(201, null, "without an ETag")]
    public async Task A_refused_write_is_reported_with_a_remedy_and_without_the_response_body(
        int status, string? code, string remedy)
    {
        _server.Respond = _ => CreateResponse(status, code);
        var store = new BlobRecordStore(new(new Uri($"{Url}?sig=secret"), _options), TimeProvider.System);

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            store.WriteAsync("shop.lease", "value", "\"1\"", CancellationToken.None).AsTask());

        Assert.Contains(remedy, error.Message);
        Assert.DoesNotContain("secret", error.ToString());
    }

    [Fact]
    public async Task A_credential_that_is_slower_than_the_request_timeout_still_gets_its_first_token()
    {
        _server.Respond = _ => CreateResponse(404, "BlobNotFound");
        var credential = new SlowCredential();
        var store = new BlobRecordStore(new(Url, credential, _options), TimeProvider.System);
        using var timeout = new CancellationTokenSource();

        var time = store.GetTimeAsync(timeout.Token).AsTask();
        await timeout.CancelAsync();
        await Assert.ThrowsAsync<StoreUnavailableException>(() => time);
        credential.Token.SetResult(new AccessToken("token", DateTimeOffset.UtcNow.AddHours(1)));

        Assert.Null(await store.ReadAsync("shop.lease", CancellationToken.None));
        Assert.Equal(1, credential.Calls);
    }

    private static HttpResponseMessage CreateResponse(int status, string? code)
    {
        var response = new HttpResponseMessage((HttpStatusCode)status) { Content = new StringContent("secret") };
        if (code is not null)
            response.Headers.Add("x-ms-error-code", code);
        return response;
    }

    private Task ReadAsync() =>
        new BlobRecordStore(new(Url, _options), TimeProvider.System).ReadAsync("shop.lease", default).AsTask();

    private sealed class ScriptedHandler : HttpMessageHandler
    {
        public Func<HttpRequestMessage, HttpResponseMessage> Respond { get; set; } = _ => new();

        public ConcurrentQueue<string> Hosts { get; } = [];

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Hosts.Enqueue(request.RequestUri!.Host);
            return Task.FromResult(Respond(request));
        }
    }

    private sealed class RetryOncePolicy() : RetryPolicy(1, DelayStrategy.CreateFixedDelayStrategy(TimeSpan.Zero))
    {
        protected override ValueTask<bool> ShouldRetryAsync(HttpMessage message, Exception? exception) =>
            new(message.ProcessingContext.RetryNumber == 0);
    }

    private sealed class SlowCredential : TokenCredential
    {
        private int _calls;

        public TaskCompletionSource<AccessToken> Token { get; } = new();

        public int Calls => _calls;

        public override AccessToken GetToken(TokenRequestContext requestContext, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public override ValueTask<AccessToken> GetTokenAsync(
            TokenRequestContext requestContext, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _calls);
            return new(Token.Task.WaitAsync(cancellationToken));
        }
    }
}
