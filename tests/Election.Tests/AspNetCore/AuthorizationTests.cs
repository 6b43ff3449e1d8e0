using System.Net;
using System.Security.Claims;
using System.Text.Encodings.Web;
using System.Text.RegularExpressions;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Diagnostics;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.AspNetCore;

/// <summary>Who may use the page and the admin API if customers and staff have separate schemes.</summary>
[Suite(TestSuite.Smoke)]
public sealed partial class AuthorizationTests
{
    private static readonly string[] s_users =
        ["", "Customer=buyer", "Customer=admin", "Staff=clerk", "Staff=admin", "Customer=admin Staff=clerk"];

    private readonly CapturingLogger _log = new(LogLevel.Warning);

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
    [InlineData("Production", "none", 1)]
    [InlineData("Production", "policy for commands", 1)]
    [InlineData("Production", "anonymous despite a fallback", 1)]
    [InlineData("Development", "none", 0)]
    [InlineData("Production", "required", 0)]
    [InlineData("Production", "enclosing group", 0)]
    [InlineData("Production", "fallback", 0)]
    public async Task A_page_that_anyone_can_read_logs_one_warning_outside_Development(
        string environment, string protection, int warnings)
    {
        await using var app = await StartAsync(
            environment,
            web => _ = protection switch
            {
                "policy for commands" => web.MapElectionDashboard("/election", "staff"),
                "anonymous despite a fallback" => web.MapElectionDashboard().AllowAnonymous(),
                "required" => web.MapElectionDashboard().RequireAuthorization("viewers"),
                "enclosing group" => web.MapGroup("/").RequireAuthorization().MapElectionDashboard(),
                _ => web.MapElectionDashboard(),
            },
            hasFallback: protection.EndsWith("fallback", StringComparison.Ordinal));
        using var anonymous = CreateClient(app, string.Empty);

        Assert.Equal(warnings == 1 || environment == "Development", await IsAdmittedAsync(anonymous.GetAsync("./")));
        Assert.Equal(
            warnings,
            _log.Lines.Count(line => line.Contains("/election/ requires no authorization", StringComparison.Ordinal)));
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

    private async Task<WebApplication> StartAsync(
        string environment, Action<WebApplication> map, bool hasFallback = false)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { EnvironmentName = environment });
        builder.Logging.ClearProviders().AddProvider(_log);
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
            .SetFallbackPolicy(hasFallback ? new AuthorizationOptions().DefaultPolicy : null);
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
