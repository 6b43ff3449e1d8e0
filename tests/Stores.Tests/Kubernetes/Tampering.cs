using System.Net;

namespace AspireElection.Stores.Tests.Kubernetes;

/// <summary>Intercepts requests to the API server, to modify them or to respond in the server's place.</summary>
/// <param name="answer">Returns a response, or null to forward the request, which it may have modified.</param>
/// <param name="change">Modifies the server's response.</param>
internal sealed class Tampering(
    Func<HttpRequestMessage, HttpResponseMessage?> answer, Func<HttpRequestMessage, HttpResponseMessage, HttpResponseMessage>? change = null) : DelegatingHandler
{
    public static bool IsWatch(HttpRequestMessage request) => request.RequestUri!.Query.Contains("watch=true", StringComparison.Ordinal);

    public static void Replace(HttpRequestMessage request, string parameter, string value)
    {
        var parts = request.RequestUri!.Query.TrimStart('?').Split('&').Where(p => !p.StartsWith(parameter + "=", StringComparison.Ordinal));
        request.RequestUri = new UriBuilder(request.RequestUri) { Query = string.Join('&', [.. parts, $"{parameter}={value}"]) }.Uri;
    }

    public static HttpResponseMessage Refusal(HttpStatusCode status, string message) => new(status)
    {
        Content = new StringContent($$"""{"kind":"Status","apiVersion":"v1","status":"Failure","message":"{{message}}","code":{{(int)status}}}"""),
    };

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var answered = answer(request);
        if (answered is null)
        {
            answered = await base.SendAsync(request, cancellationToken);
            answered = change?.Invoke(request, answered) ?? answered;
        }

        answered.RequestMessage = request;
        return answered;
    }
}
