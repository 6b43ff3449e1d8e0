using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Authentication;

namespace AspireElection.DemoPlumbing;

/// <summary>
/// The demo's sign-in: a link that sets a cookie. The cookie depends only on the link's token, so every replica with
/// that token accepts it. An application has its own authentication instead.
/// </summary>
internal sealed class AdminLink(string token, bool isLocal)
{
    public const string Readers = "readers";

    private const string Admins = "admins";
    private const string TokenVariable = "DASHBOARD_ADMIN_TOKEN";
    private const int MinTokenLength = 16;

    private const string Refusal =
        $"This page opens only with its admin link. Open /admin?token= with the value of {TokenVariable}, or " +
        "without that setting, the dashboard-admin: link in the page's console.\n";

    /// <summary>The policy for commands, or null for a read-only page, which other machines can reach.</summary>
    public string? CommandPolicy => isLocal ? Admins : null;

    /// <summary>Cookies are not scoped by port, so pages with different tokens need different names.</summary>
    private string CookieName => $"election-admin-{Derive("name")[..8]}";

    /// <summary>Adds the sign-in and its policies. Anyone on this machine may read a page on loopback.</summary>
    /// <param name="builder">The application, whose addresses have been chosen.</param>
    /// <param name="hostVariables">The settings with its host names, by which a proxy exposes it.</param>
    public static AdminLink AddTo(WebApplicationBuilder builder, params string[] hostVariables)
    {
        var token = builder.Configuration[TokenVariable] ?? RandomNumberGenerator.GetHexString(32, lowercase: true);
        if (token.Length < MinTokenLength)
        {
            throw ExitCodes.InvalidSettings(
                $"{TokenVariable} has {token.Length} characters; allowed: at least {MinTokenLength}");
        }

        var isLocal = hostVariables.SelectMany(variable => builder.Configuration.GetList(variable))
            .Select(host => host.Contains("://", StringComparison.Ordinal) ? host : $"http://{host}")
            .Concat(ListenUrls.Read(builder.Configuration))
            .All(url => Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.IsLoopback);
        var link = new AdminLink(token, isLocal);
        // At Information, ASP.NET Core logs each request's URL, which would expose the token of the admin link.
        builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
        // AddAuthentication would also create and store Data Protection keys, which this cookie does not need.
        builder.Services.AddSingleton(link).AddAuthenticationCore(options =>
            options.AddScheme<Handler>(nameof(AdminLink), displayName: null));
        builder.Services.AddAuthorizationBuilder()
            .AddPolicy(Admins, policy => policy.RequireAuthenticatedUser())
            .AddPolicy(Readers, policy => policy.RequireAssertion(request =>
                isLocal || request.User.Identity?.IsAuthenticated == true));
        return link;
    }

    /// <summary>Maps the link, and prints it if its token was generated.</summary>
    /// <param name="app">The application.</param>
    /// <param name="page">The page's address relative to the link, because a proxy may have removed a prefix.</param>
    public void Map(WebApplication app, string page)
    {
        app.MapGet("/admin", (HttpContext http) => SignIn(http, page));
        if (app.Configuration[TokenVariable] is not null)
            return;

        app.Lifetime.ApplicationStarted.Register(() =>
        {
            var address = app.Urls.First().Replace("//[::]", "//localhost", StringComparison.Ordinal)
                .Replace("//0.0.0.0", "//localhost", StringComparison.Ordinal);
            Console.WriteLine($"dashboard-admin: {address}/admin?token={token}");
        });
    }

    private static bool SecretsEqual(string? actual, string expected) => CryptographicOperations.FixedTimeEquals(
        Encoding.UTF8.GetBytes(actual ?? ""), Encoding.UTF8.GetBytes(expected));

    /// <summary>The redirect removes the token from the address bar.</summary>
    private IResult SignIn(HttpContext http, string page)
    {
        http.Response.Headers.CacheControl = "no-store";
        if (!SecretsEqual(http.Request.Query["token"], token))
            return Results.Text(Refusal, statusCode: StatusCodes.Status403Forbidden);

        http.Response.Cookies.Append(CookieName, Derive("value"), new()
        {
            HttpOnly = true,
            SameSite = SameSiteMode.Lax,
            Secure = http.Request.IsHttps,
            // The browser then uses the folder of the link, including a prefix that a proxy has removed.
            Path = null,
        });
        return Results.Redirect(page);
    }

    private string Derive(string purpose) => Convert.ToHexStringLower(
        HMACSHA256.HashData(Encoding.UTF8.GetBytes(token), Encoding.UTF8.GetBytes($"admin cookie {purpose}")));

    private sealed class Handler(AdminLink link) : IAuthenticationHandler
    {
        private HttpContext _http = null!;

        public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context)
        {
            _http = context;
            return Task.CompletedTask;
        }

        public Task<AuthenticateResult> AuthenticateAsync()
        {
            if (!SecretsEqual(_http.Request.Cookies[link.CookieName], link.Derive("value")))
                return Task.FromResult(AuthenticateResult.NoResult());

            var admin = new ClaimsIdentity([new(ClaimTypes.Name, "an admin of the election page")], nameof(AdminLink));
            return Task.FromResult(AuthenticateResult.Success(new(new ClaimsPrincipal(admin), nameof(AdminLink))));
        }

        public Task ChallengeAsync(AuthenticationProperties? properties) => ForbidAsync(properties);

        public Task ForbidAsync(AuthenticationProperties? properties) =>
            Results.Text(Refusal, statusCode: StatusCodes.Status403Forbidden).ExecuteAsync(_http);
    }
}
