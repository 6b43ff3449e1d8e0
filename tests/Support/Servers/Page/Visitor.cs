using System.Net;
using System.Text.RegularExpressions;

namespace AspireElection.Tests.Page;

/// <summary>
/// Simulates a browser user of the election page. It stores the admin key that the admin link issues and does not
/// follow redirects.
/// </summary>
internal sealed partial class Visitor(DashboardInProcess dashboard) : IDisposable
{
    private HttpClient? _http;

    public HttpClient Http => _http ??= new(new HttpClientHandler { AllowAutoRedirect = false })
    {
        BaseAddress = dashboard.Http.BaseAddress,
        // The page responds to a command only after its worker has.
        Timeout = TimeSpan.FromSeconds(90),
    };

    /// <summary>The admin key, or an empty string if the visitor has no access.</summary>
    public string Key { get; set; } = "";

    public async Task<HttpStatusCode> OpenAsync(string token)
    {
        using var response = await Http.GetAsync($"/admin?token={Uri.EscapeDataString(token)}");
        Assert.False(response.Headers.Contains("Set-Cookie"), "A cookie would be sent to every port of this host.");
        if (response.IsSuccessStatusCode)
            Key = Value(await response.Content.ReadAsStringAsync(), "key");
        return response.StatusCode;
    }

    /// <summary>
    /// Gets the failover test forms as the page's script does. Returns an empty string if the visitor has no admin
    /// access.
    /// </summary>
    public async Task<string> FormsAsync(string range = "15m")
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/drills?range={range}");
        request.Headers.TryAddWithoutValidation("Election-Admin", Key);
        using var response = await Http.SendAsync(request);
        Assert.Equal(Key.Length == 0 ? HttpStatusCode.Forbidden : HttpStatusCode.OK, response.StatusCode);
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Fills in and submits the failover test form.</summary>
    public async Task<(HttpStatusCode Status, string Text)> SendAsync(
        string kind, string node = "leader", string? host = null, string? key = null)
    {
        using var response = await SendAsync(Fields(await FormsAsync(), kind, node, key), host);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Returns the fields that a browser would submit for a failover test form.</summary>
    public static Dictionary<string, string> Fields(
        string forms, string kind, string node = "leader", string? key = null) => new()
        {
            ["key"] = key ?? Value(forms, "key"),
            ["number"] = Value(forms, "number") is { Length: > 0 } number ? number : new string('0', 32),
            ["range"] = Value(forms, "range"),
            ["election"] = "leader-election-demo",
            ["drill"] = kind,
            ["node"] = node,
            ["for"] = "5",
            ["job"] = "stale-members",
        };

    public async Task<HttpResponseMessage> SendAsync(Dictionary<string, string> fields, string? host = null)
    {
        using var request =
            new HttpRequestMessage(HttpMethod.Post, "/drills") { Content = new FormUrlEncodedContent(fields) };
        if (host is not null)
            request.Headers.Host = host;
        return await Http.SendAsync(request);
    }

    public void Dispose() => _http?.Dispose();

    /// <summary>Returns a field of the first POST form, which is a failover test form, or an empty string.</summary>
    private static string Value(string page, string name) => PostForm().Match(page) is { Success: true } form
        && Regex.Match(form.Value, $"name=\"{name}\" value=\"([^\"]*)\"") is { Success: true } field
        ? field.Groups[1].Value
        : "";

    [GeneratedRegex("(?s)<form method=\"post\".*?</form>")]
    private static partial Regex PostForm();
}
