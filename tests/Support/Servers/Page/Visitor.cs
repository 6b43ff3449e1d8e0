using System.Net;
using System.Text.RegularExpressions;

namespace AspireElection.Tests.Page;

/// <summary>Simulates a user of the election page whose browser keeps cookies and follows no redirects.</summary>
internal sealed partial class Visitor(DashboardInProcess dashboard) : IDisposable
{
    private HttpClient? _http;

    public HttpClient Http => _http ??= new(new HttpClientHandler { AllowAutoRedirect = false })
    {
        BaseAddress = dashboard.Http.BaseAddress,
        // The page responds to a command only after its worker has.
        Timeout = TimeSpan.FromSeconds(90),
    };

    public async Task SignInAsync(string token) =>
        await Http.GetStringAsync($"/admin?token={Uri.EscapeDataString(token)}");

    /// <summary>Gets the section with the forms, as the page's script does.</summary>
    public async Task<string> FormsAsync(string range = "15m")
    {
        using var response = await Http.GetAsync($"/drills?range={range}");
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Fills in and submits the failover test form.</summary>
    public async Task<(HttpStatusCode Status, string Text)> SendAsync(string kind, string node = "leader")
    {
        using var response = await SendAsync(Fields(await FormsAsync(), kind, node));
        return (response.StatusCode, WebUtility.HtmlDecode(await response.Content.ReadAsStringAsync()));
    }

    /// <summary>Returns the fields that a browser would submit for a failover test form.</summary>
    public static Dictionary<string, string> Fields(string forms, string kind, string node = "leader") => new()
    {
        ["number"] = Value(forms, "number") is { Length: > 0 } number ? number : new string('0', 32),
        ["range"] = Value(forms, "range"),
        ["election"] = "leader-election-demo",
        ["drill"] = kind,
        ["node"] = node,
        ["for"] = "5",
        ["job"] = "stale-members",
    };

    public async Task<HttpResponseMessage> SendAsync(Dictionary<string, string> fields)
    {
        using var form = new FormUrlEncodedContent(fields);
        return await Http.PostAsync("/drills", form);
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
