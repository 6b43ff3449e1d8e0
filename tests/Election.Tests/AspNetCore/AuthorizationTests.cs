using System.Net;
using System.Security.Claims;
using System.Text.Encodings.Web;
using System.Text.RegularExpressions;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.AspNetCore;

/// <summary>Who may use the page and the admin API if customers and staff have separate schemes.</summary>
[Suite(TestSuite.Slow)]
public sealed partial class AuthorizationTests
{
    private const string Anyone = "guest customer clerk admin", Staff = "clerk admin", Customers = "customer";

    private static readonly string[] s_users =
        ["", "Customer=buyer", "Customer=admin", "Staff=clerk", "Staff=admin", "Customer=admin Staff=clerk"];

    private static readonly (string Name, string User)[] s_visitors =
        [("guest", ""), ("customer", "Customer=buyer"), ("clerk", "Staff=clerk"), ("admin", "Staff=admin")];

    [Theory]
    [InlineData("staff", false, "Staff=clerk", "Staff=admin", "Customer=admin Staff=clerk")]
    [InlineData("staff", true, "Staff=clerk", "Staff=admin", "Customer=admin Staff=clerk")]
    [InlineData("staff admins", false, "Staff=admin")]
    [InlineData("staff admins", true, "Staff=admin")]
    [InlineData("default admins", false, "Customer=admin", "Customer=admin Staff=clerk")]
    [InlineData("by request", false, "Staff=clerk", "Staff=admin", "Customer=admin Staff=clerk")]
    public async Task The_page_and_the_API_admit_the_same_users(string policy, bool isClosed, params string[] admitted)
    {
        await using var app = await StartAsync("Production", web =>
        {
            var page = web.MapElectionDashboard("/election", policy);
            var api = web.MapGroup("/");
            if (isClosed)
            {
                page.RequireAuthorization("viewers");
                api.RequireAuthorization("viewers");
            }
            else
            {
                page.AllowAnonymous();
            }

            api.MapElectionAdmin("/election", policy);
        });
        using var insider = CreateClient(app, admitted[0]);
        Dictionary<string, string> form = [];
        await Wait.UntilAsync(
            async () => (await insider.GetStringAsync("./")).Contains("pause-job", StringComparison.Ordinal),
            "the page lists the job");
        foreach (Match field in HiddenField().Matches(await insider.GetStringAsync("./")))
            form[field.Groups[1].Value] = field.Groups[2].Value;
        form["pause-job"] = "billing";

        foreach (var user in s_users)
        {
            using var http = CreateClient(app, user);
            using var content = new FormUrlEncodedContent(form);
            using var page = await http.GetAsync("./");
            bool[] outcomes =
            [
                (await page.Content.ReadAsStringAsync()).Contains("<form method=\"post\"", StringComparison.Ordinal),
                await IsAdmittedAsync(http.GetAsync("drills")),
                await IsAdmittedAsync(http.PostAsync("drills", content)),
                await IsAdmittedAsync(http.GetAsync("shop/jobs")),
                await IsAdmittedAsync(http.PostAsync("shop/jobs/billing/pause", null)),
            ];
            Assert.All(outcomes, outcome => Assert.Equal((user, admitted.Contains(user)), (user, outcome)));
            Assert.Equal((user, !isClosed || user.Length > 0), (user, page.IsSuccessStatusCode));
        }
    }

    [Fact]
    public async Task A_policy_without_schemes_applies_to_the_user_that_the_reading_policy_has_authenticated()
    {
        await using var app = await StartAsync(
            "Production", web => web.MapElectionDashboard("/election", "default admins").RequireAuthorization("staff"));

        foreach (var user in s_users)
        {
            using var http = CreateClient(app, user);
            Assert.Equal((user, user == "Staff=admin"), (user, await IsAdmittedAsync(http.GetAsync("drills"))));
        }
    }

    [Theory]
    [InlineData("Development", "none", Anyone)]
    [InlineData("Development", "policy", Anyone)]
    [InlineData("Development", "required", Staff)]
    [InlineData("Production", "none", "")]
    [InlineData("Staging", "none", "")]
    [InlineData("Production", "fallback", Customers)]
    [InlineData("Production", "short circuit, fallback", Customers)]
    [InlineData("Production", "policy", "admin")]
    [InlineData("Production", "policy, fallback", "admin")]
    [InlineData("Production", "required", Staff)]
    [InlineData("Production", "required by a group", Staff)]
    [InlineData("Production", "required finally", Staff)]
    [InlineData("Production", "anonymous, fallback", Anyone)]
    [InlineData("Production", "anonymous group", Anyone)]
    public async Task Every_route_of_the_page_admits_only_its_readers(
        string environment, string protection, string readers)
    {
        await using var app = await StartAsync(
            environment,
            web => Map(web, protection.Split(',')[0]),
            hasFallback: protection.EndsWith("fallback", StringComparison.Ordinal));
        var routes = app.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            .Where(endpoint => endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods is ["GET"])
            .Select(endpoint => endpoint.RoutePattern.RawText!)
            // The forms need the commands' policy.
            .Where(route => route != "/election/drills")
            .ToList();
        Assert.Superset(
            new HashSet<string> { "/election/", "/election/live", "/election/incident.md", "/election/page.js" },
            routes.ToHashSet());

        foreach (var (name, user) in s_visitors)
        {
            using var http = CreateClient(app, user);
            foreach (var route in routes)
            {
                using var response = await http.GetAsync(route, HttpCompletionOption.ResponseHeadersRead);
                var isRefused = response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
                Assert.Equal((name, route, readers.Split(' ').Contains(name)), (name, route, !isRefused));
                Assert.True(response.StatusCode < HttpStatusCode.InternalServerError, route);
            }
        }
    }

    [Fact]
    public async Task A_page_without_authorization_names_both_calls_that_open_it()
    {
        var builder = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0", "--environment=Production"]);
        builder.Logging.ClearProviders();
        builder.AddElection("shop", options => options.WarmUp = false).UseInProcess();
        await using var app = builder.Build();
        app.MapElectionDashboard();
        await app.StartAsync();
        using var http = CreateClient(app, "");

        using var response = await http.GetAsync("/election");

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        Assert.Matches("RequireAuthorization.*AllowAnonymous", await response.Content.ReadAsStringAsync());
    }

    private static void Map(WebApplication app, string protection)
    {
        const string Admins = "staff admins";
        _ = protection switch
        {
            "policy" => app.MapElectionDashboard(policy: Admins),
            "required" => app.MapElectionDashboard(policy: Admins).RequireAuthorization("staff"),
            "required by a group" =>
                app.MapGroup("/").RequireAuthorization("staff").MapElectionDashboard(policy: Admins),
            "required finally" => RequireFinally(app.MapElectionDashboard()),
            "anonymous" => app.MapElectionDashboard(policy: Admins).AllowAnonymous(),
            "anonymous group" => app.MapGroup("/").AllowAnonymous().MapElectionDashboard(),
            "short circuit" => app.MapElectionDashboard().ShortCircuit(),
            _ => app.MapElectionDashboard(),
        };

        static IEndpointConventionBuilder RequireFinally(IEndpointConventionBuilder page)
        {
            page.Finally(endpoint => endpoint.Metadata.Add(new AuthorizeAttribute("staff")));
            return page;
        }
    }

    private static async Task<bool> IsAdmittedAsync(Task<HttpResponseMessage> request)
    {
        using var response = await request;
        Assert.True(response.StatusCode is < HttpStatusCode.BadRequest or HttpStatusCode.Unauthorized
            or HttpStatusCode.Forbidden, $"{response.RequestMessage!.RequestUri}: {response.StatusCode}");
        return response.StatusCode < HttpStatusCode.BadRequest;
    }

    private static HttpClient CreateClient(WebApplication app, string user)
    {
        var http = new HttpClient { BaseAddress = new($"{app.Urls.Single()}/election/") };
        foreach (var login in user.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(text => text.Split('=')))
            http.DefaultRequestHeaders.Add(login[0], login[1]);
        return http;
    }

    [GeneratedRegex("type=\"hidden\" name=\"(.*?)\" value=\"(.*?)\"")]
    private static partial Regex HiddenField();

    private static async Task<WebApplication> StartAsync(
        string environment, Action<WebApplication> map, bool hasFallback = false)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { EnvironmentName = environment });
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.AddElection("shop", options => (options.WarmUp, options.LeaseDuration) = (false, TimeSpan.FromHours(1)))
            .UseInProcess()
            .AddLeaderJob("billing", JobSchedule.Manual, (_, _) => Task.CompletedTask);
        builder.Services.AddAuthentication("Customer")
            .AddScheme<AuthenticationSchemeOptions, RoleInHeader>("Customer", null)
            .AddScheme<AuthenticationSchemeOptions, RoleInHeader>("Staff", null);
        builder.Services.AddAuthorizationBuilder()
            .AddPolicy("viewers", policy => policy.AddAuthenticationSchemes("Customer", "Staff")
                .RequireAuthenticatedUser())
            .AddPolicy("staff", policy => policy.AddAuthenticationSchemes("Staff").RequireAuthenticatedUser())
            .AddPolicy("staff admins", policy => policy.AddAuthenticationSchemes("Staff").RequireRole("admin"))
            .AddPolicy("default admins", policy => policy.RequireRole("admin"))
            .AddPolicy("by request", policy => policy.RequireAssertion(context =>
                context.Resource is HttpContext http && http.Request.Headers.ContainsKey("Staff")))
            .SetFallbackPolicy(
                hasFallback ? new AuthorizationPolicyBuilder("Customer").RequireRole("buyer").Build() : null);
        var app = builder.Build();
        map(app);
        await app.StartAsync();
        return app;
    }

    private sealed class RoleInHeader(
        IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(
            (string?)Request.Headers[Scheme.Name] is { } role
                ? AuthenticateResult.Success(
                    new(new(new ClaimsIdentity([new(ClaimTypes.Role, role)], Scheme.Name)), Scheme.Name))
                : AuthenticateResult.NoResult());
    }
}
