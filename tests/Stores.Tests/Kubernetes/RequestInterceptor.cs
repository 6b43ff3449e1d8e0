using System.Net;

namespace AspireElection.Tests.Kubernetes;

/// <summary>Intercepts requests to the API server, to modify them or to respond in the server's place.</summary>
/// <param name="respond">Returns a response, or null to forward the request, which it may have modified.</param>
/// <param name="modifyResponse">Modifies the server's response.</param>
internal sealed class RequestInterceptor(
    Func<HttpRequestMessage, HttpResponseMessage?> respond,
    Func<HttpRequestMessage, HttpResponseMessage, HttpResponseMessage>? modifyResponse = null) : DelegatingHandler
{
    public static bool IsWatch(HttpRequestMessage request) =>
        request.RequestUri!.Query.Contains("watch=true", StringComparison.Ordinal);

    public static void SetQueryParameter(HttpRequestMessage request, string parameter, string value)
    {
        var parts = request.RequestUri!.Query.TrimStart('?').Split('&')
            .Where(p => !p.StartsWith(parameter + "=", StringComparison.Ordinal));
        request.RequestUri =
            new UriBuilder(request.RequestUri) { Query = string.Join('&', [.. parts, $"{parameter}={value}"]) }.Uri;
    }

    public static HttpResponseMessage CreateErrorResponse(HttpStatusCode status, string message) => new(status)
    {
        Content = new StringContent(
            $$"""
            {"kind":"Status","apiVersion":"v1","status":"Failure","message":"{{message}}","code":{{(int)status}}}
            """),
    };

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var response = respond(request);
        if (response is null)
        {
            response = await base.SendAsync(request, cancellationToken);
            response = modifyResponse?.Invoke(request, response) ?? response;
        }

        response.RequestMessage = request;
        return response;
    }
}
