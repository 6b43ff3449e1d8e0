using System.Text.RegularExpressions;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.AppHost;
using AspireElection.Tests.Browsing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Page;

/// <summary>Compares what an embedded page says about jobs, partitions and times with what has happened.</summary>
public sealed class JobReportingTests : IAsyncLifetime
{
    private const string Election = "shop";

    private readonly LockFolder folder = new();
    private readonly List<WebApplication> apps = [];
    private Chromium? chromium;

    [Fact]
    public async Task The_export_and_the_header_count_paused_and_failed_partitioned_work()
    {
        var app = await StartAsync("a", election => AddFailingJob(election)
            .AddPartitionedJob("sync", JobSchedule.Manual, 2, (_, _) => Task.CompletedTask));
        var page = await OpenAsync(app);
        await app.GetElection(Election).RunJobAsync("bill");
        await app.GetElection(Election).PauseJobAsync("sync");
        await AspireRun.Expect(page.Locator(".failures")).ToContainTextAsync("No tax rate.");
        await AspireRun.Expect(page.Locator(".health")).ToContainTextAsync("1 job paused");

        await page.GetByRole(AriaRole.Link, new() { Name = "Export" }).First.ClickAsync();

        await AspireRun.Expect(page.Locator("body")).ToContainTextAsync("2 jobs, failed: bill; paused: sync.");
    }

    [Fact]
    public async Task A_failed_partition_that_has_moved_names_the_node_on_which_it_failed()
    {
        const string State = "failed on a, now owned by b";
        var first = await StartAsync("a", AddFailingJob);
        await first.GetElection(Election).RunJobAsync("bill");
        await AspireRun.Expect((await OpenAsync(first)).Locator(".failures")).ToContainTextAsync("No tax rate.");
        var page = await OpenAsync(await StartAsync("b", AddFailingJob));

        await first.StopAsync();

        await AspireRun.Expect(page.Locator(".failures")).ToContainTextAsync(State);
        await AspireRun.Expect(page.Locator(".tiles li")).ToHaveAttributeAsync("title", $"0: {State}");
        await AspireRun.Expect(page.Locator(".tiles li")).ToContainTextAsync("failed earlier");
        await page.GetByRole(AriaRole.Button, new() { Name = "Find" }).ClickAsync();
        await AspireRun.Expect(page.Locator(".lookup output")).ToContainTextAsync(State);
        await page.Locator(".partitions h3 a").ClickAsync();
        await AspireRun.Expect(page.Locator("#failed-partitions")).ToContainTextAsync(State);
    }

    [Theory]
    [InlineData("interval")]
    [InlineData("cron")]
    [InlineData("partitions")]
    public async Task A_run_that_was_requested_in_a_pause_is_listed_with_the_time_of_the_request(string kind)
    {
        var schedule =
            kind == "interval" ? JobSchedule.Every(TimeSpan.FromSeconds(5)) : JobSchedule.Cron("*/5 * * * * *");
        var app = await StartAsync("a", election => kind == "partitions"
            ? election.AddPartitionedJob("report", schedule, 1, (_, _) => Task.CompletedTask)
            : election.AddLeaderJob("report", schedule, (_, _) => Task.CompletedTask));
        var page = await OpenAsync(app);
        await page.Locator(".jobs").GetByRole(AriaRole.Link, new() { Name = "report" }).ClickAsync();
        var newest = page.Locator("#recent tbody th").First;
        await AspireRun.Expect(newest).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Pause report" }).ClickAsync();
        await AspireRun.Expect(page.Locator(".facts")).ToContainTextAsync("paused since");
        var afterDueTime = DateTimeOffset.UtcNow.AddSeconds(6);
        await Wait.UntilTrueAsync("a run has come due in the pause", AspireRun.WaitTimeout, () =>
            DateTimeOffset.UtcNow > afterDueTime ? null : "it is too early");
        var before = DateTimeOffset.UtcNow.AddMilliseconds(-1);

        await page.GetByRole(AriaRole.Button, new() { Name = "Run now" }).ClickAsync();

        var requested = page.Locator("#recent tbody th", new() { HasText = "requested" });
        await AspireRun.Expect(requested).ToBeVisibleAsync();
        var shown = DateTimeOffset.Parse((await requested.Locator("time").First.GetAttributeAsync("datetime"))!, null);
        Assert.InRange(shown, before, DateTimeOffset.UtcNow);
        // A cron job has received the time of the occurrence that it served.
        Assert.Equal(kind != "interval", (await requested.InnerTextAsync()).Contains("occurrence"));
    }

    [Fact]
    public async Task Go_to_accepts_the_times_that_the_pages_print()
    {
        var schedule = JobSchedule.Cron("* * * * * *", TimeZones.Berlin);
        var app = await StartAsync(
            "a", election => election.AddLeaderJob("report", schedule, (_, _) => Task.CompletedTask));
        var page = await OpenAsync(app);
        var home = page.Url;
        var change = await ReadAsync(page.Locator(".transitions time").First);
        await page.Locator(".jobs").GetByRole(AriaRole.Link, new() { Name = "report" }).ClickAsync();
        var run = await ReadAsync(page.Locator("#recent time").First);
        await page.GotoAsync(home);

        foreach (var (text, second) in new[] { change, ($"{change.Text} UTC", change.Second), run })
        {
            await page.GetByLabel("Go to").FillAsync(text);
            await page.GetByRole(AriaRole.Button, new() { Name = "Show" }).ClickAsync();

            await AspireRun.Expect(page.GetByLabel("Go to")).ToHaveValueAsync(new Regex($"^{second}"));
        }

        static async Task<(string Text, string Second)> ReadAsync(ILocator time)
        {
            var parts = await time.EvaluateAsync<string[]>("time => [time.textContent, time.dateTime.slice(0, 19)]");
            return (parts[0], parts[1]);
        }
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (chromium is not null)
            await chromium.DisposeAsync();

        foreach (var app in apps)
        {
            await app.StopAsync();
            await app.DisposeAsync();
        }

        folder.Dispose();
    }

    private static ElectionBuilder AddFailingJob(ElectionBuilder election) =>
        election.AddPartitionedJob("bill", JobSchedule.Manual, 1, FailAsync, retry: JobRetry.Never);

    private static Task FailAsync(JobContext context, CancellationToken stopping) =>
        throw new InvalidOperationException("No tax rate.");

    private async Task<WebApplication> StartAsync(string node, Func<ElectionBuilder, ElectionBuilder> addWork)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireAssertion(_ => true));
        addWork(builder.AddElection(Election, options => options.NodeId = node).UseFile(folder.Path));
        var app = builder.Build();
        apps.Add(app);
        app.MapElectionDashboard(policy: "admins").AllowAnonymous();
        await app.StartAsync();
        return app;
    }

    private async Task<IPage> OpenAsync(WebApplication app)
    {
        chromium ??= await Chromium.StartAsync();
        var address = new Uri($"{app.Urls.Single()}/election/");
        return (await ElectionPage.OpenAsync(chromium, address, 1280, ColorScheme.Light, script: true)).Page;
    }
}
