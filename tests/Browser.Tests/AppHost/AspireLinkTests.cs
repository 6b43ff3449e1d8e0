using System.Text.RegularExpressions;
using static AspireElection.Tests.AppHost.AspireRun;

namespace AspireElection.Tests.AppHost;

/// <summary>Follows the demo's links into the real Aspire dashboard, and uses the commands of a job's row.</summary>
[Collection("aspire")]
public sealed class AspireLinkTests(AspireRun run)
{
    private const string Job = "cache-warming";

    [Fact]
    public async Task Every_link_of_the_election_page_and_of_a_job_shows_telemetry_in_the_Aspire_dashboard()
    {
        await run.ElectionAsync();
        var aspire = await OpenRowsAsync();
        var runs = await FindRowLinkAsync(aspire, Job, "Runs");
        var page = await run.Browser.NewPageAsync();
        await page.GotoAsync(new Uri(new Uri(runs), "/").AbsoluteUri);
        await Expect(page.Locator(".store a").First).ToHaveAttributeAsync("href", new Regex("(worker-.*){3}"));
        var links = await ListLinksAsync(page);
        await page.GotoAsync(runs);
        // The dashboard has received the trace of the second newest run.
        await Expect(page.Locator("#recent .trace a").Nth(1)).ToBeVisibleAsync();
        links = [.. links.Union(await ListLinksAsync(page)).Where(link => !link.Contains("/traces/detail/"))];

        // The header, three members and the job have two links each.
        Assert.Equal(10, links.Count);
        foreach (var link in links)
        {
            await aspire.GotoAsync(link);
            await Expect(TelemetryRows(aspire).First).ToBeVisibleAsync();
            await Expect(aspire.GetByText("Resource not found")).ToHaveCountAsync(0);
        }

        await page.CloseAsync();
        await aspire.CloseAsync();
    }

    [Theory]
    [InlineData("Traces of runs", "job invoices")]
    [InlineData("Logs of runs", "Created the invoice of")]
    public async Task The_row_of_a_job_links_to_the_telemetry_of_only_its_runs(string name, string expected)
    {
        var aspire = await OpenRowsAsync();
        await Expect(RowOf(aspire, "invoices")).ToContainTextAsync("3 partitions");
        await Button(aspire, "Run now invoices").ClickAsync();

        await aspire.GotoAsync(await FindRowLinkAsync(aspire, "invoices", name));

        await Expect(TelemetryRows(aspire).Filter(new() { HasText = expected }).First).ToBeVisibleAsync();
        await Expect(TelemetryRows(aspire).Filter(new() { HasNotText = "invoice" })).ToHaveCountAsync(0);
        await aspire.CloseAsync();
    }

    [Fact]
    public async Task One_click_pauses_or_resumes_a_frequent_job_and_its_row_has_no_ticking_time()
    {
        var aspire = await OpenRowsAsync();
        var row = RowOf(aspire, Job);
        await Expect(row).Not.ToContainTextAsync("next");

        await ClickCommandAsync(aspire, Job, "Pause");
        await Expect(row).ToContainTextAsync("Paused");
        await ClickCommandAsync(aspire, Job, "Resume");
        await Expect(row).ToContainTextAsync("Scheduled");

        await Button(aspire, $"Pause {Job}").ClickAsync();
        await Expect(row).ToContainTextAsync("Paused");
        await Button(aspire, $"Resume {Job}").ClickAsync();
        await Expect(row).ToContainTextAsync("Scheduled");
        await aspire.CloseAsync();
    }

    private static ILocator TelemetryRows(IPage aspire) =>
        aspire.GetByRole(AriaRole.Row).Filter(new() { HasText = "worker" });

    private static ILocator Button(IPage aspire, string name) => aspire
        .GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).And(aspire.Locator(":not([disabled])"));

    private static async Task<string> FindRowLinkAsync(IPage aspire, string job, string name)
    {
        var link = RowOf(aspire, job).Locator("a", new() { HasTextRegex = new($"^\\s*{name}\\s*$") }).First;
        return (await link.GetAttributeAsync("href"))!;
    }

    private async Task<IPage> OpenRowsAsync()
    {
        var aspire = await run.OpenAsync("/");
        await aspire.SetViewportSizeAsync(1280, 960);
        await Expect(RowOf(aspire, Job)).ToContainTextAsync("on worker-");
        return aspire;
    }

    private async Task<List<string>> ListLinksAsync(IPage page) =>
    [
        .. await page.Locator($"a[href^='{run.AddressOf("/")}']")
            .EvaluateAllAsync<string[]>("links => links.map(link => link.href)"),
    ];
}
