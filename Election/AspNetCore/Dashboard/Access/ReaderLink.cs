using System.Security.Cryptography;
using System.Text;

namespace AspireElection.Dashboard.Access;

/// <summary>
/// Admits the readers of a standalone page that other machines can reach. Its admin link sets a cookie, because a
/// browser sends no other credential when it follows a link or opens an event stream. The cookie unlocks no command.
/// </summary>
/// <remarks>
/// The link works more than once and the cookie depends only on the token, so both are valid on every replica.
/// </remarks>
internal sealed class ReaderLink(string? token)
{
    public const string Refusal =
        "Other machines can reach this election page, so it opens only with its admin link. Open /admin?token= with " +
        $"the value of {PageSettings.PageToken}, or without that setting, the dashboard-admin: link in the page's " +
        "console. To use your own sign-in instead, add .RequireAuthorization(\"policy\") to MapElectionDashboard.\n";

    private const int NameLength = 8;

    /// <summary>Cookies are not scoped by port, so pages with different tokens need different names.</summary>
    private string CookieName => $"election-reader-{Derive("name")[..NameLength]}";

    public bool Admits(HttpRequest request) =>
        token is not null && AdminSession.SecretsEqual(request.Cookies[CookieName] ?? "", Derive("value"));

    /// <summary>Responds to the admin link. The redirect removes the token from the address bar.</summary>
    public IResult Redeem(HttpContext http)
    {
        http.Response.Headers.CacheControl = "no-store";
        if (token is null || !AdminSession.SecretsEqual(http.Request.Query["token"].ToString(), token))
            return Results.Text(Refusal, statusCode: StatusCodes.Status403Forbidden);

        http.Response.Cookies.Append(CookieName, Derive("value"), new()
        {
            HttpOnly = true,
            SameSite = SameSiteMode.Lax,
            Secure = http.Request.IsHttps,
            // The browser then uses the folder of the link, including a prefix that a proxy has removed.
            Path = null,
        });
        return Results.Redirect("./");
    }

    private string Derive(string purpose) => Convert.ToHexStringLower(
        HMACSHA256.HashData(Encoding.UTF8.GetBytes(token!), Encoding.UTF8.GetBytes($"reader cookie {purpose}")));
}
