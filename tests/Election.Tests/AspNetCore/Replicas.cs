using System.Net;
using System.Security.Claims;
using System.Text.RegularExpressions;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.AspNetCore;

/// <summary>
/// Replicas of a web application with the election page and the admin API. They share a store and accept each other's
/// authentication cookies, but share no other Data Protection keys.
/// </summary>
internal sealed class Replicas : IAsyncDisposable
{
    private readonly InProcessStore _store = new();
    private readonly TicketDataFormat _tickets = new(new EphemeralDataProtectionProvider().CreateProtector("cookies"));
    private readonly List<WebApplication> _apps = [];

    /// <summary>A client that keeps cookies, which are valid on every port, and does not follow redirects.</summary>
    public HttpClient Http { get; } =
        new(new HttpClientHandler { AllowAutoRedirect = false }) { Timeout = TimeSpan.FromSeconds(20) };

    /// <summary>Adds further work to the election of each replica that is started afterward.</summary>
    public Action<ElectionBuilder>? Extend { get; set; }

    /// <summary>Returns the fields that a browser submits when the user selects a button.</summary>
    public static Dictionary<string, string> Form(string page, string button, string value) => new(
        Regex.Matches(page, "<input type=\"hidden\" name=\"([\\w-]+)\" value=\"([^\"]*)\"")
            .Select(m => KeyValuePair.Create(m.Groups[1].Value, m.Groups[2].Value))
            .DistinctBy(field => field.Key))
    {
        ["node"] = "leader",
        [button] = value,
    };

    /// <summary>Starts a replica with a manual job, a disabled job and a hosted service.</summary>
    public async Task<Replica> StartAsync(string node, bool standby = false, IElectionStore? store = null)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        // UseUrls stores the address in the configuration, which a test may replace.
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port: 0));
        builder.Configuration["AspireElection:shop:Jobs:archive:Enabled"] = "false";
        var election = builder.AddElection("shop", options =>
            {
                (options.NodeId, options.WarmUp, options.Standby) = (node, false, standby);
                options.LeaseDuration = TimeSpan.FromMinutes(1);
                options.RetryPeriod = TimeSpan.FromMilliseconds(100);
            })
            .UseStore(store ?? _store)
            .AddLeaderJob("report", JobSchedule.Manual, (_, _) => Task.CompletedTask)
            .AddLeaderJob("archive", JobSchedule.Every(TimeSpan.FromHours(1)), (_, _) => Task.CompletedTask)
            .AddHostedService<Reader>("reader");
        Extend?.Invoke(election);
        builder.Services.AddDataProtection().UseEphemeralDataProtectionProvider();
        builder.Services.AddAuthentication().AddCookie(options => options.TicketDataFormat = _tickets);
        builder.Services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireRole("admin"));
        var app = builder.Build();
        app.MapGet("/sign-in/{role}", (string role) => Results.SignIn(new ClaimsPrincipal(
            new ClaimsIdentity(
                [new(ClaimTypes.Role, role), new(ClaimTypes.Name, $"the {role}")],
                CookieAuthenticationDefaults.AuthenticationScheme))));
        app.MapElectionDashboard("/election", "admins").AllowAnonymous();
        app.MapElectionAdmin("/election", "admins");
        app.MapFailoverTests().MapPost("/own", (string name) => name);
        _apps.Add(app);
        await app.StartAsync();
        return new(new Uri($"{app.Urls.Single()}/election/"), app.GetElection("shop"));
    }

    public async Task<Replica> StartLeaderAsync(string node)
    {
        var replica = await StartAsync(node);
        await Wait.UntilAsync(() => replica.Node.IsLeader, $"{node} leads");
        return replica;
    }

    public Task SignInAsync(Replica replica, string role = "admin") =>
        Http.GetStringAsync(new Uri(replica.Root, $"/sign-in/{role}"));

    public async Task<Response> PostAsync(
        Replica replica, string path, Dictionary<string, string>? form = null, params string[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(replica.Root, path));
        request.Content = form is null ? null : new FormUrlEncodedContent(form);
        foreach (var header in headers.Select(h => h.Split(": ", 2)))
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        using var response = await Http.SendAsync(request);
        return new(
            (int)response.StatusCode,
            WebUtility.HtmlDecode(await response.Content.ReadAsStringAsync()),
            response.Headers.Location?.OriginalString);
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        foreach (var app in _apps)
        {
            await app.StopAsync();
            await app.DisposeAsync();
        }

        await _store.DisposeAsync();
    }

    internal sealed record Response(int Status, string Text, string? Location = null);

    internal sealed record Replica(Uri Root, ILeaderElection Node)
    {
        public async Task<JobState> JobAsync(string job) => (await Node.GetJobsAsync()).Single(j => j.Job == job);

        public Task WaitForAsync(string job, LeaderJobStatus status) =>
            Wait.UntilAsync(async () => (await JobAsync(job)).Status == status, $"{job} is {status}");
    }

    internal sealed class Reader : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            Task.Delay(Timeout.Infinite, stoppingToken);
    }
}
