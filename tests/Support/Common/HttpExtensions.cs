using System.Net;

namespace AspireElection.Tests;

internal static class HttpExtensions
{
    /// <summary>Sends a GET request with the given <c>Host</c> header and returns the status code.</summary>
    public static async Task<HttpStatusCode> StatusAsync(this HttpClient http, string path, string host)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.TryAddWithoutValidation("Host", host);
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return response.StatusCode;
    }
}
