using System.Text;
using AspireElection.Stores.Records;
using AspireElection.Timing;
using Azure;
using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Specialized;

namespace AspireElection.Stores.AzureBlob;

/// <summary>Keeps each record in a block blob, whose ETag is the version.</summary>
/// <remarks>
/// Requests go through the client's HTTP pipeline, which has its credential and transport, and not through its methods.
/// Those would apply the client's retries, repeat reads on a geo-secondary, and log conflicts as errors.
/// </remarks>
internal sealed class BlobRecordStore(BlobContainerClient container, TimeProvider clock) : IRecordStore
{
    private const string ApiVersion = "2021-12-02";

    private static readonly TimeSpan SignInTimeout = TimeSpan.FromMinutes(1);

    private readonly HttpPipeline _pipeline = PipelineAccess.Get(container.GetParentBlobServiceClient());
    private readonly string _address = BlobErrors.GetAddress(container.Uri);
    private readonly BlobErrors _errors = new(container.Uri);

    public async ValueTask<StoredRecord?> ReadAsync(string key, CancellationToken cancellationToken)
    {
        using var message = CreateMessage(RequestMethod.Get, $"/{key}");
        var response = await SendAsync(message, cancellationToken);
        return response.Status == 404
            ? null
            : new StoredRecord(Encoding.UTF8.GetString(response.Content), GetVersion(response));
    }

    public async ValueTask<string?> WriteAsync(
        string key, string value, string? expectedVersion, CancellationToken cancellationToken)
    {
        var (version, code) = await PutAsync(key, value, expectedVersion, cancellationToken);
        if (code != "ContainerNotFound" || expectedVersion is not null)
            return version;
        using var create = CreateMessage(RequestMethod.Put, path: string.Empty);
        create.Request.Uri.AppendQuery("restype", "container");
        await SendAsync(create, cancellationToken);
        return (await PutAsync(key, value, expectedVersion, cancellationToken)).Version;
    }

    public async ValueTask<DateTimeOffset?> GetTimeAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await ReadDateAsync().AbandonOn(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            throw _errors.TimedOut();
        }
    }

    private static string? GetErrorCode(Response response) =>
        response.Headers.TryGetValue("x-ms-error-code", out var code) ? code : null;

    /// <summary>
    /// This request outlives its caller's timeout. A credential may need longer than that for its first token, and
    /// would never get one if every request canceled it.
    /// </summary>
    private async Task<DateTimeOffset?> ReadDateAsync()
    {
        using var limit = new CancellationTokenSource(SignInTimeout, clock);
        // The blob does not exist, but reading it needs no permission that the election would not need anyway.
        using var message = CreateMessage(RequestMethod.Get, "/server-time");
        return (await SendAsync(message, limit.Token)).Headers.Date;
    }

    private async Task<(string? Version, string? ErrorCode)> PutAsync(
        string key, string value, string? expectedVersion, CancellationToken cancellationToken)
    {
        using var message = CreateMessage(RequestMethod.Put, $"/{key}");
        message.Request.Headers.Add("x-ms-blob-type", "BlockBlob");
        message.Request.Headers.Add("Content-Type", "text/plain");
        message.Request.Headers.Add(expectedVersion is null ? "If-None-Match" : "If-Match", expectedVersion ?? "*");
        message.Request.Content = RequestContent.Create(Encoding.UTF8.GetBytes(value));
        var response = await SendAsync(message, cancellationToken);
        return (response.Status == 201 ? GetVersion(response) : null, GetErrorCode(response));
    }

    private HttpMessage CreateMessage(RequestMethod method, string path)
    {
        var message = _pipeline.CreateMessage(ClassifierPolicy.Context);
        message.Request.Method = method;
        message.Request.Uri.Reset(new Uri($"{_address}{path}{container.Uri.Query}"));
        message.Request.Headers.Add("x-ms-version", ApiVersion);
        return message;
    }

    private async Task<Response> SendAsync(HttpMessage message, CancellationToken cancellationToken)
    {
        try
        {
            await _pipeline.SendAsync(message, cancellationToken);
        }
        catch (Exception exception)
        {
            throw cancellationToken.IsCancellationRequested ? _errors.TimedOut() : _errors.NotSent(exception);
        }

        // A custom retry policy can ignore the classifier, and the SDK sends a repeated read to the secondary.
        if (message.Request.Uri.Host != container.Uri.Host)
            throw _errors.SentElsewhere(message.Request.Uri.Host);
        return message.Response.IsError
            ? throw _errors.Refused(message.Request, message.Response, GetErrorCode(message.Response))
            : message.Response;
    }

    private string GetVersion(Response response) =>
        response.Headers.TryGetValue("ETag", out var version) ? version : throw _errors.NotBlobStorage();

    /// <summary>Accepts missing blobs and conflicts as regular responses, and allows no retry.</summary>
    private sealed class Classifier : ResponseClassifier
    {
        public static readonly Classifier Instance = new();

        // The status alone is ambiguous: a leased blob also causes 412, an immutable one 409, and a proxy 404.
        public override bool IsErrorResponse(HttpMessage message) =>
            (message.Response.Status, GetErrorCode(message.Response)) is not ((200 or 201, _)
                or (404, "BlobNotFound" or "ContainerNotFound")
                or (409, "BlobAlreadyExists" or "ContainerAlreadyExists")
                or (412, "ConditionNotMet"));

        public override bool IsRetriableResponse(HttpMessage message) => false;

        public override bool IsRetriable(HttpMessage message, Exception exception) => false;
    }

    /// <summary>Sets the classifier after the client's per-call policies, one of which would add its retries.</summary>
    private sealed class ClassifierPolicy : HttpPipelineSynchronousPolicy
    {
        public static readonly RequestContext Context = CreateContext();

        public override void OnSendingRequest(HttpMessage message) => message.ResponseClassifier = Classifier.Instance;

        private static RequestContext CreateContext()
        {
            var context = new RequestContext();
            context.AddPolicy(new ClassifierPolicy(), HttpPipelinePosition.PerRetry);
            return context;
        }
    }

    /// <summary>The SDK exposes a client's pipeline only to derived classes.</summary>
    private abstract class PipelineAccess : BlobServiceClient
    {
        public static HttpPipeline Get(BlobServiceClient client) => GetHttpPipeline(client);
    }
}
