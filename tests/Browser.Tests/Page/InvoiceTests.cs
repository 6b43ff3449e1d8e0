using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using AspireElection.Tests.AppHost;
using Microsoft.Data.Sqlite;
using static AspireElection.Tests.AppHost.AspireRun;

namespace AspireElection.Tests.Page;

/// <summary>Follows an admin through outages and failures of the demo's job <c>invoices</c>, on SQLite.</summary>
public sealed class InvoiceTests
{
    private const int PeriodSeconds = 5;
    private const string PastNight = "8 Jan 2020 08:05 Europe/Berlin";

    private static readonly string[] s_tenants = ["contoso", "fabrikam", "northwind"];
    private static readonly Regex s_twoOwedEach = new(@"\b([6-9]|\d\d+) owed runs");

    [Fact]
    public async Task The_runs_that_a_pause_and_an_outage_owe_are_shown_and_then_finish_once_each()
    {
        AppHostProcess.SkipUnlessLinux();
        await using var demo = await CreateDemoAsync();
        var page = (await demo.StartAsync("n1")).Page;
        var line = page.Locator("#job-leader-election-demo-invoices");
        await WaitForInvoicesThroughAsync(demo, DateTime.UtcNow);

        await Button(page, "Pause invoices").ClickAsync();
        await Expect(line).ToContainTextAsync(s_twoOwedEach);
        await Button(page, "Resume invoices").ClickAsync();
        await Expect(line).Not.ToContainTextAsync("owed");

        await demo.StopWorkerAsync("n1");
        await Expect(page.Locator(".status-banner")).ToContainTextAsync("no workers are running");
        await Expect(line).ToContainTextAsync(s_twoOwedEach);
        await line.GetByRole(AriaRole.Link, new() { Name = "invoices" }).ClickAsync();
        await Expect(page.Locator(".facts")).ToContainTextAsync(s_twoOwedEach);
        demo.StartWorker("n2");

        await WaitForInvoicesThroughAsync(demo, DateTime.UtcNow);
        await Expect(page.Locator(".facts")).Not.ToContainTextAsync("owed");
        await Expect(page.Locator("#unfinished")).ToContainTextAsync("No run is unfinished.");
        await Expect(page.Locator("#recent")).ToContainTextAsync("n2");
        var invoices = await ReadInvoicesAsync(demo);
        Assert.Equal(invoices.Distinct(), invoices);
    }

    [Fact]
    public async Task A_tenant_fails_while_the_tax_service_is_paused_and_its_runs_are_retried_or_dismissed()
    {
        await using var demo = await CreateDemoAsync();
        demo.Variables["AspireElection__Jobs__invoices__GracePeriod"] = "1s";
        var browser = await demo.StartAsync("n1");
        var page = browser.Page;
        await WaitForInvoicesThroughAsync(demo, DateTime.UtcNow);

        await Button(page, "Pause tax-service").ClickAsync();

        // The worker rewrites its report only once a minute.
        var overdue = page.Locator(".status-banner p", new() { HasText = "Overdue by" }).Locator("[data-tick]");
        await Expect(overdue).ToHaveTextAsync(new Regex(@"^(1[5-9]|[2-5]\d) s$"));
        await Button(page, "Resume tax-service").ClickAsync();
        await Expect(Button(page, "Pause tax-service")).ToBeVisibleAsync();
        await Expect(page.Locator(".status-banner")).ToContainTextAsync("Healthy");
        await page.Locator(".jobs").GetByRole(AriaRole.Link, new() { Name = "invoices" }).ClickAsync();
        var rows = page.Locator("#unfinished tbody tr");
        await Expect(rows.Last).ToContainTextAsync("1 partition: fabrikam");
        await Expect(rows.Last).ToContainTextAsync("while tax-service is paused");

        var retried = await ResolveOldestAsync(page, "Retry");
        var dismissed = await ResolveOldestAsync(page, "Dismiss");

        var invoices = await ReadInvoicesAsync(demo);
        Assert.Single(invoices, invoice => invoice == ("fabrikam", retried));
        Assert.DoesNotContain(("fabrikam", dismissed), invoices);
        Assert.Contains(("contoso", dismissed), invoices);
    }

    [Fact]
    public async Task The_forms_accept_a_printed_time_and_a_pasted_key_and_the_results_name_both()
    {
        await using var demo = await CreateDemoAsync(schedule: null);
        var page = (await demo.StartAsync("n1")).Page;
        await Button(page, "Pause tax-service").ClickAsync();
        await Expect(Button(page, "Resume tax-service")).ToBeVisibleAsync();
        // Only the runs that the test requests can fail.
        await Button(page, "Pause invoices").ClickAsync();
        await page.Locator(".jobs").GetByRole(AriaRole.Link, new() { Name = "invoices" }).ClickAsync();
        var time = page.GetByLabel("Scheduled time");

        await time.FillAsync("last night");
        await Button(page, "Run occurrence").ClickAsync();
        await Expect(page.Locator("#said")).ToContainTextAsync("'last night' is not a time");

        await time.FillAsync($" {PastNight} ");
        await page.GetByLabel("Key, or empty").FillAsync(" fabrikam ");
        await Button(page, "Run occurrence").ClickAsync();
        var runs = $"1 run of invoices for {PastNight} (key fabrikam).";
        await Expect(page.Locator("#receipt")).ToContainTextAsync($"Requested {runs}");
        await Expect(page.Locator("#notes")).ToContainTextAsync($"Requested {runs}");
        var row = page.Locator("#unfinished tbody tr", new() { HasText = PastNight });
        await Expect(row).ToContainTextAsync("1 partition: fabrikam");

        await page.GetByLabel("From, or empty").FillAsync(PastNight);
        await page.GetByLabel("Through, or empty").FillAsync(PastNight);
        await page.GetByLabel("Only for this key").FillAsync("fabrikam ");
        await Button(page, "Dismiss all").ClickAsync();
        await Expect(page.Locator("#receipt")).ToContainTextAsync($"Dismissed {runs}");
        await Expect(row).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task The_admin_API_counts_the_runs_of_all_tenants()
    {
        await using var demo = await CreateDemoAsync();
        var page = (await demo.StartAsync("n1")).Page;
        await page.Locator(".jobs").GetByRole(AriaRole.Link, new() { Name = "invoices" }).ClickAsync();
        foreach (var tenant in s_tenants)
            await Expect(page.Locator("#recent tbody tr", new() { HasText = tenant }).Nth(1)).ToBeVisibleAsync();

        using var http = new HttpClient { BaseAddress = new(await demo.WaitForLineAsync("listening: ")) };
        http.DefaultRequestHeaders.Authorization = new("Bearer", LocalDemo.WorkersToken);
        var jobs = await http.GetFromJsonAsync<JsonElement[]>("/election/leader-election-demo/jobs");

        var invoices = jobs!.Single(job => job.GetProperty("job").GetString() == "invoices");
        Assert.InRange(invoices.GetProperty("runs").GetInt32(), 2 * s_tenants.Length, int.MaxValue);
    }

    /// <param name="schedule">Replaces the demo's schedule, with which a test would wait for minutes.</param>
    private static async Task<LocalDemo> CreateDemoAsync(string? schedule = "*/5 * * * * *")
    {
        var demo = await LocalDemo.CreateAsync();
        demo.Variables["ConnectionStrings__sqlite"] = demo.Sqlite;
        demo.Variables["AspireElection__Jobs__invoices__Schedule"] = schedule;
        return demo;
    }

    private static ILocator Button(IPage page, string name) => page.GetByRole(AriaRole.Button, new() { Name = name });

    /// <summary>Clicks a button of the oldest unfinished run, waits until it is gone, and returns its time.</summary>
    private static async Task<DateTime> ResolveOldestAsync(IPage page, string command)
    {
        var time = page.Locator("#unfinished tbody tr").Last.Locator("time").First;
        var iso = (await time.GetAttributeAsync("datetime"))!;
        var printed = await time.InnerTextAsync();
        var row = page.Locator($"[id='unfinished/{iso}']");

        await row.GetByRole(AriaRole.Button, new() { Name = command }).ClickAsync();

        await Expect(page.Locator("#receipt")).ToContainTextAsync($"1 run of invoices for {printed} (key fabrikam).");
        await Expect(row).ToHaveCountAsync(0);
        // One evaluation reads both figures from the same refresh.
        var figures = await page.EvaluateAsync<string[]>(
            """
            [document.querySelector('.facts').textContent.match(/(\d+) unfinished run/)?.[1] ?? '0',
             document.querySelector('#unfinished .count').textContent]
            """);
        Assert.Equal(figures[1], figures[0]);
        return DateTimeOffset.Parse(iso, CultureInfo.InvariantCulture).UtcDateTime;
    }

    /// <summary>Waits until each tenant has an invoice for every occurrence from its first through a time.</summary>
    private static Task<string> WaitForInvoicesThroughAsync(LocalDemo demo, DateTime through) =>
        Wait.UntilAsync<string>($"all invoices through {through:T}", WaitTimeout, async () =>
        {
            var invoices = (await ReadInvoicesAsync(demo)).ToLookup(each => each.Tenant, each => each.Occurrence);
            var isComplete = s_tenants.All(tenant => HasNoGap([.. invoices[tenant].Distinct()], through));
            return (isComplete ? "" : null, string.Join("; ", invoices.Select(each => string.Join(' ', each))));
        });

    private static bool HasNoGap(List<DateTime> times, DateTime through) =>
        times is [var first, .., var last] && last >= through &&
        times.Count == 1 + ((int)(last - first).TotalSeconds / PeriodSeconds);

    private static async Task<List<(string Tenant, DateTime Occurrence)>> ReadInvoicesAsync(LocalDemo demo)
    {
        await using var database = SqliteFactory.Instance.CreateDataSource(demo.Sqlite);
        await using var query = database.CreateCommand("SELECT tenant, occurrence FROM invoices ORDER BY occurrence");
        await using var rows = await query.ExecuteReaderAsync();
        List<(string, DateTime)> invoices = [];
        while (await rows.ReadAsync())
            invoices.Add((rows.GetString(0), rows.GetDateTime(1)));
        return invoices;
    }
}
