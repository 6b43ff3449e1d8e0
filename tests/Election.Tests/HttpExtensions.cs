using System.Net;

namespace AspireElection;

internal static class HttpExtensions
{
    /// <summary>How a request is answered that calls its server by this name.</summary>
    public static async Task<HttpStatusCode> StatusAsync(this HttpClient http, string path, string host)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.TryAddWithoutValidation("Host", host);
        using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return answer.StatusCode;
    }
}
