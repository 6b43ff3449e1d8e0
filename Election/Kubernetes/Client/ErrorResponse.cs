using System.Text.Json;
using k8s.Autorest;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Reads the body of an error response, which comes from the API server or from a proxy.</summary>
internal static class ErrorResponse
{
    /// <summary>A shorter token can be an ordinary word, which masking would reveal instead of hiding.</summary>
    private const int MinSecretLength = 8;

    /// <summary>Returns the message of a Kubernetes <c>Status</c>, or else the beginning of the body.</summary>
    public static string MessageOf(HttpOperationException refusal)
    {
        var body = refusal.Response.Content?.Trim();
        if (string.IsNullOrEmpty(body))
            return ForeignText.Line(refusal.Response.ReasonPhrase) ?? "no message";
        try
        {
            using var json = JsonDocument.Parse(body);
            if (json.RootElement.TryGetProperty("message", out var message) && message.GetString() is { } text)
                return ForeignText.Line(text);
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            // The body is not a Status.
        }

        return ForeignText.Line(body.ReplaceLineEndings(" "), 200);
    }

    /// <summary>Masks the request's credentials if the response echoes them, as some proxies' error pages do.</summary>
    public static HttpOperationException WithoutCredentials(HttpOperationException refusal)
    {
        if (refusal.Request is null || !refusal.Request.Headers.TryGetValue("Authorization", out var values) ||
            values.FirstOrDefault()?.Split(' ')[^1] is not { Length: >= MinSecretLength } secret ||
            refusal.Response.Content?.Contains(secret, StringComparison.Ordinal) != true)
            return refusal;
        using var response = new HttpResponseMessage(refusal.Response.StatusCode);
        return new HttpOperationException(refusal.Message.Replace(secret, "***", StringComparison.Ordinal))
        {
            Response = new(response, refusal.Response.Content.Replace(secret, "***", StringComparison.Ordinal)),
        };
    }
}
