using System.Collections.Concurrent;
using System.Globalization;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.AppHost;
using AspireElection.Tests.Browsing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Embedded;

/// <summary>
/// A worker with nightly jobs, and a web application that embeds the election page as an observer without those jobs.
/// The worker starts before the first of three past nights, and a test lets them pass.
/// </summary>
internal sealed class Shop : IAsyncDisposable
{
    public const string Name = "shop";
    public const int Nights = 3;

    private readonly InProcessStore store = new();
    private readonly DateTimeOffset lastNight;
    private readonly FakeTimeProvider jobClock;
    private readonly List<WebApplication> apps = [];
    private readonly List<ElectionPage> pages = [];
    private WebApplication worker = null!;
    private WebApplication site = null!;
    private Chromium? chromium;
    private volatile bool fails = true;

    private Shop()
    {
        // No occurrence comes due during a test.
        var earlier = DateTime.UtcNow.AddHours(-12);
        lastNight = new(earlier.Date.AddHours(earlier.Hour), TimeSpan.Zero);
        jobClock = new(Night(1).AddHours(-1));
    }

    public bool Fails { get => fails; set => fails = value; }

    /// <summary>The successful runs, as the job or key and the number of the night.</summary>
    public ConcurrentQueue<string> Successes { get; } = [];

    public Candidate Worker => worker.GetElection(Name);

    public static async Task<Shop> StartAsync()
    {
        var shop = new Shop();
        await shop.StartWorkerAsync();
        await shop.StartSiteAsync();
        return shop;
    }

    public DateTimeOffset Night(int number) => lastNight.AddDays(number - Nights);

    /// <summary>Returns a night as the page prints it.</summary>
    public string Printed(int night) => Night(night).ToString("d MMM HH:mm 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>Lets each night's runs end, and then sets the worker's clock to the present.</summary>
    public async Task PassNightsAsync()
    {
        for (var night = 1; night <= Nights; night++)
        {
            jobClock.SetUtcNow(Night(night));
            await UntilAsync("report", $"night {night}", job => job.Runs == night);
            await UntilAsync("invoices", $"night {night}", job => job.Runs == night * 2);
        }

        jobClock.SetUtcNow(DateTimeOffset.UtcNow);
    }

    public async Task<JobState> JobAsync(string job) => (await Worker.GetJobsAsync()).Single(each => each.Job == job);

    public Task UntilAsync(string job, string what, Func<JobState, bool> condition) =>
        Wait.UntilAsync<JobState>($"{job}: {what}", TimeSpan.FromMinutes(1), async () =>
        {
            var state = await JobAsync(job);
            return (condition(state) ? state : null, $"{state}");
        });

    public Task StopWorkerAsync() => worker.StopAsync();

    public Task StopSiteAsync() => site.StopAsync();

    /// <summary>Starts the application with the page, on its previous address if it had one.</summary>
    public async Task StartSiteAsync(string? address = null)
    {
        var builder = CreateBuilder(address);
        builder.Configuration["ASPIRE_DASHBOARD_LINK"] = "http://localhost:18888";
        builder.Services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireAssertion(_ => true));
        builder.AddElection(Name, options => (options.NodeId, options.Observer) = ("site", true)).UseStore(store);
        apps.Add(site = builder.Build());
        site.MapElectionDashboard("/election", "admins");
        await site.StartAsync();
    }

    /// <summary>Opens the page of a job, or else the election page.</summary>
    public async Task<ElectionPage> OpenAsync(string? job = null, bool script = true, int width = 1280)
    {
        chromium ??= await Chromium.StartAsync();
        var address = new Uri($"{site.Urls.Single()}/election/{(job is null ? "" : $"job?election={Name}&job={job}")}");
        pages.Add(await ElectionPage.OpenAsync(chromium, address, width, ColorScheme.Light, script));
        return pages[^1];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var page in pages)
            await page.DisposeAsync();
        if (chromium is not null)
            await chromium.DisposeAsync();
        foreach (var app in apps)
        {
            await app.StopAsync();
            await app.DisposeAsync();
        }

        await store.DisposeAsync();
    }

    private static WebApplicationBuilder CreateBuilder(string? address = null)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls(address ?? "http://127.0.0.1:0");
        return builder;
    }

    private async Task StartWorkerAsync()
    {
        var nightly = JobSchedule.Cron($"0 {lastNight.Hour} * * *");
        var builder = CreateBuilder();
        builder.AddElection(Name, options => options.NodeId = "worker")
            .UseStore(new StoreWithJobClock(store, jobClock))
            .AddLeaderJob("report", nightly, RunAsync, JobRetry.Never)
            .AddLeaderJob("export", nightly.RunEveryOccurrence(), (_, _) => Task.CompletedTask)
            .AddPartitionedJob(
                "invoices",
                nightly.RunEveryOccurrence(),
                (_, _) => Task.FromResult<IEnumerable<string>>(["contoso", "fabrikam"]),
                RunAsync,
                retry: JobRetry.Never)
            .AddHostedService<Reader>("reader");
        apps.Add(worker = builder.Build());
        await worker.StartAsync();
        await UntilAsync("report", "planned", job => job.NextRun is not null && Worker.IsLeader);
        await Wait.UntilAsync<string>("both keys are planned", TimeSpan.FromMinutes(1), async () =>
        {
            var map = await Worker.GetPartitionsAsync("invoices");
            var states = await Task.WhenAll(map.Partitions.Select(partition => map.GetJobStateAsync(partition)));
            var planned = states.Count(state => state?.NextRun is not null);
            return (planned == 2 ? "yes" : null, $"{planned} are");
        });
    }

    private Task RunAsync(JobContext context, CancellationToken stopping)
    {
        if (Fails)
            throw new IOException("The tax service is unavailable.");
        Successes.Enqueue($"{context.Partition?.Key ?? "report"} {Nights + (context.ScheduledTime - lastNight).Days}");
        return Task.CompletedTask;
    }

    private sealed class Reader : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            Task.Delay(Timeout.Infinite, stoppingToken);
    }

    private sealed class StoreWithJobClock(IElectionStore inner, TimeProvider clock) : DelegatingStore(inner.Kind)
    {
        public override string Promise => inner.Promise;

        internal override StoreCapabilities Capabilities => StoreCapabilities.Of(inner) with { JobClock = clock };

        public override ValueTask DisposeAsync() => ValueTask.CompletedTask;

        protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken) =>
            Task.FromResult(inner);
    }
}
