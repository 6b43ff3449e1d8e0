using Azure;
using Azure.Core;

namespace AspireElection.Stores.AzureBlob;

/// <summary>Creates the error messages of the store.</summary>
/// <remarks>
/// A message never has the URL's query or the body of a response, because both can contain a signature.
/// </remarks>
internal sealed class BlobErrors(Uri container)
{
    private const string CheckEndpoint = "check that the URL is the Blob service endpoint of a storage account";

    private const string GrantAccess =
        "grant the role Storage Blob Data Contributor, or use a SAS with read and write permissions";

    /// <summary>Returns the URL without its query and user information.</summary>
    public static string GetAddress(Uri url) =>
        url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');

    /// <summary>Returns the address for a message. After a wrong separator, its path includes a key or a SAS.</summary>
    public static string Describe(Uri url) =>
        DoubtfulAddress.IsName(Uri.UnescapeDataString(url.AbsolutePath))
            ? DoubtfulAddress.Placeholder
            : GetAddress(url);

    public StoreUnavailableException TimedOut() => Create(
        "did not respond in time, or the credential returned no token in time; check the network",
        new TimeoutException());

    public StoreUnavailableException NotSent(Exception cause) =>
        Create(
            cause is RequestFailedException or IOException or OperationCanceledException
                ? $"is unreachable ({UntrustedText.Line(cause.GetBaseException().Message)}); " +
                  "check the account name and the network"
                : $"was not contacted ({cause.GetType().Name}: {UntrustedText.Line(cause.Message)}); " +
                  "check the client's credential",
            cause);

    public StoreUnavailableException SentElsewhere(string? host) => Create(
        $"was replaced by {host} for a request, whose data may be stale; " +
        "give the election a client without GeoRedundantSecondaryUri or a custom retry policy");

    public StoreUnavailableException NotBlobStorage() => Create($"responded without an ETag; {CheckEndpoint}");

    public StoreUnavailableException Refused(Request request, Response response, string? code)
    {
        var isCreation = request.Uri.Query.Contains("restype=container", StringComparison.Ordinal);
        var verb = request.Method == RequestMethod.Get ? "read" : "write";
        var action = isCreation
            ? "does not exist, and creating it failed"
            : $"refused to {verb} the blob '{request.Uri.Path[(request.Uri.Path.LastIndexOf('/') + 1)..]}'";
        var remedy = isCreation && response.Status is 401 or 403
            ? "create the container, or allow the credential to create it"
            : FindRemedy(response.Status, code);
        var reason = UntrustedText.Line(code ?? response.ReasonPhrase, maxLength: 100);
        return new($"{Prefix} {action} ({response.Status} {reason}); {remedy}")
        {
            // Reads of other blobs still succeed, which must not be reported as the end of the outage.
            IsDenied = response.Status is 401 or 403,
            IsUnsuitable = response.Status is 401 or 403 or 409 or 412,
        };
    }

    private string Prefix => $"{AzureBlobStore.Kind}: container {Describe(container)}";

    private static string FindRemedy(int status, string? code) => (status, code) switch
    {
        (_, "AuthenticationFailed" or "InvalidAuthenticationInfo") =>
            "check the account name and key, that the SAS or token is valid and has not expired, and this node's clock",
        (_, "AuthorizationFailure") =>
            "check the account key or SAS, and that the account's firewall admits this node",
        (_, "KeyBasedAuthenticationNotPermitted") =>
            "the account does not accept keys, so register a client with a Microsoft Entra credential",
        (_, "NoAuthenticationInformation" or "PublicAccessNotPermitted" or "ResourceNotFound") =>
            "give the client an account key, a SAS or a token credential",
        (_, "AccountIsDisabled") => "enable the storage account or its subscription",
        (_, "InsufficientAccountPermissions") =>
            "the account is disabled or the endpoint is read-only; use the primary endpoint of an enabled account",
        (401 or 403, _) => GrantAccess,
        (_, "LeaseIdMissing") => "another application has leased the blob; break that lease",
        (_, "BlobImmutableDueToPolicy" or "BlobImmutableDueToLegalHold") =>
            "the blob is immutable; use a container without a retention policy or legal hold",
        (_, "BlobArchived") => "rehydrate the blob, and exclude the container from lifecycle rules",
        (_, "InvalidBlobType") => "use a separate container in an account that supports block blobs",
        (_, "ContainerBeingDeleted") => "it is created again when its deletion has finished",
        (429 or >= 500, _) => "the service is busy or unavailable; check the account's status and request rate",
        _ => CheckEndpoint,
    };

    private StoreUnavailableException Create(string problem, Exception? cause = null) =>
        new($"{Prefix} {problem}", cause);
}
