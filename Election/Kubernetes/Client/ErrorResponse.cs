using System.Text.Json;
using k8s.Autorest;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Reads the body of an error response, which comes from the API server or from a proxy.</summary>
internal static class ErrorResponse
{
    /// <summary>A shorter bearer token can be an ordinary word, which masking would reveal, not hide.</summary>
    private const int MinSecretLength = 8;

    /// <summary>Returns the message of a Kubernetes <c>Status</c>, or else the beginning of the body.</summary>
    public static string GetMessage(HttpOperationException httpError)
    {
        var body = httpError.Response.Content?.Trim();
        if (string.IsNullOrEmpty(body))
            return UntrustedText.Line(httpError.Response.ReasonPhrase) ?? "no message";
        try
        {
            using var json = JsonDocument.Parse(body);
            if (json.RootElement.TryGetProperty("message", out var message) && message.GetString() is { } text)
                return UntrustedText.Line(text);
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            // The response body is not a Kubernetes Status object.
        }

        return UntrustedText.Line(body.ReplaceLineEndings(" "), 200);
    }

    /// <summary>Masks the request's credentials if the response echoes them, as some proxies' error pages do.</summary>
    public static HttpOperationException WithoutCredentials(HttpOperationException httpError)
    {
        if (httpError.Request is null || !httpError.Request.Headers.TryGetValue("Authorization", out var values) ||
            values.FirstOrDefault()?.Split(' ')[^1] is not { Length: >= MinSecretLength } secret ||
            httpError.Response.Content?.Contains(secret, StringComparison.Ordinal) != true)
            return httpError;
        using var response = new HttpResponseMessage(httpError.Response.StatusCode);
        return new HttpOperationException(httpError.Message.Replace(secret, "***", StringComparison.Ordinal))
        {
            Response = new(response, httpError.Response.Content.Replace(secret, "***", StringComparison.Ordinal)),
        };
    }
}
