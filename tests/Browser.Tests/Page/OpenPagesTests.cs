using AspireElection.Tests.AppHost;
using AspireElection.Tests.Browsing;

namespace AspireElection.Tests.Page;

/// <summary>Tests pages that stay open: many pages, hidden pages, and user state during live updates.</summary>
[Collection("redis")]
public sealed class OpenPagesTests(RedisRun run)
{
    private const int Connections = 6;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Hidden_pages_release_their_connections_so_that_another_page_can_load()
    {
        await run.AgreeAsync();
        await using var first = await run.OpenAsync();
        var pages = new List<IPage> { first.Page };
        while (pages.Count < Connections)
        {
            pages.Add(await first.Page.Context.NewPageAsync());
            await pages[^1].GotoAsync(run.Page.ToString());
        }

        foreach (var page in pages) await WaitUntilLiveAsync(page);
        foreach (var page in pages) await HideAsync(page, true);
        var another = await first.Page.Context.NewPageAsync();
        await another.GotoAsync(run.Page.ToString());
        await WaitUntilLiveAsync(another);
    }

    [Fact]
    public async Task Hidden_page_polls_and_resumes_live_updates_when_it_becomes_visible()
    {
        await run.AgreeAsync();
        await using var first = await run.OpenAsync();
        await WaitUntilLiveAsync(first.Page);
        await HideAsync(first.Page, true);

        // A hidden page keeps polling, because its title and icon show the status of the election.
        await UntilAsync("a poll after an idle period", states =>
            states.Zip(states.Skip(1)).Any(s => s.Second.At - s.First.At > 8_000));
        await HideAsync(first.Page, false);
        var shown = DateTimeOffset.UtcNow;
        await UntilAsync("live updates resume", states =>
            states.Where(s => s.When > shown).Take(4).ToList() is { Count: 4 } four && four[3].At - four[0].At < 8_000);

        Task<string> UntilAsync(string what, Func<PageState[], bool> predicate) =>
            Wait.UntilAsync<string>(what, s_timeout, async () =>
            {
                var states = await first.EvaluateAsync<PageState[]>("window.states");
                return (
                    predicate(states) ? "yes" : null,
                    $"{states.Length} renderings, the last ones at " +
                    $"{string.Join(", ", states.TakeLast(4).Select(s => s.When.ToString("HH:mm:ss.fff", null)))}");
            });
    }

    [Fact]
    public async Task Page_over_the_connection_limit_shows_the_error_and_connects_when_a_slot_is_free()
    {
        await run.AgreeAsync();
        using var http = new HttpClient { Timeout = s_timeout };
        var others = new List<HttpResponseMessage>();
        try
        {
            do others.Add(await http.GetAsync(new Uri(run.Page, "/live"), HttpCompletionOption.ResponseHeadersRead));
            while (others[^1].IsSuccessStatusCode && others.Count <= 200);

            Assert.Equal(System.Net.HttpStatusCode.ServiceUnavailable, others[^1].StatusCode);
            await using var page = await run.OpenAsync();
            await AspireRun.Expect(page.Page.Locator("#gone"))
                .ToContainTextAsync(
                    "The limit of 200 open pages has been reached. Close another page. Showing data from ");
            Assert.Equal("? live updates rejected", await page.Page.TitleAsync());

            others.ForEach(o => o.Dispose());
            await WaitUntilLiveAsync(page.Page);
            await AspireRun.Expect(page.Page.Locator("#gone")).ToBeHiddenAsync();
        }
        finally
        {
            others.ForEach(o => o.Dispose());
        }
    }

    [Fact]
    public async Task Collapsed_jobs_stay_expanded_and_a_link_keeps_the_focus_when_lines_move()
    {
        // A page with a fake event source keeps its initial HTML, so the server must already have read the jobs.
        await using var live = await run.OpenSettledAsync(admin: false);
        await AspireRun.Expect(live.Page.Locator("tr[id^='job-']").Nth(2)).ToBeVisibleAsync();
        await using var page = await run.OpenAsync(initScript: Script.FakeEventSource);
        await page.Page.EvaluateAsync("""
            () => {
              window.jobs = root => [...root.querySelectorAll('tr[id^="job-"]')];
              const rest = `<details id="rest"><summary>more</summary><table><tbody></tbody></table></details>`;
              render(board => board.querySelector(".jobs").insertAdjacentHTML("beforeend", rest));
              document.getElementById("rest").open = true;
              window.link = jobs(document).at(-1).querySelector("a");
              link.focus();
            }
            """);
        foreach (var change in new[]
        {
            "jobs(board)[0].remove()",
            "jobs(board)[0].before(jobs(board).at(-1))",
            "jobs(board).at(-1).after(jobs(board)[0])",
            "board.querySelector('.election-state').insertAdjacentHTML('beforebegin', '<div " +
            "class=store-error><p>outage</p></div>')",
            "board.querySelector('.store-error').remove()",
        })
        {
            await page.Page.EvaluateAsync($"() => render(board => {{ {change}; }})");
            Assert.Equal("open, in focus", await page.EvaluateAsync<string>(
                "[document.getElementById('rest').open && 'open', " +
                "document.activeElement === link && 'in focus'].join(', ')"));
        }

        page.AssertNoBrowserErrors();
    }

    [Fact]
    public async Task Admin_link_works_from_another_site_and_access_survives_a_reload()
    {
        await using var page = await run.OpenAsync();
        await page.Page.RouteAsync("http://elsewhere.example/", r => r.FulfillAsync(new RouteFulfillOptions
        {
            ContentType = "text/html",
            Body = $"<a href=\"{run.AdminLink}\">the commands</a>",
        }));
        await page.Page.GotoAsync("http://elsewhere.example/");
        await page.Page.GetByRole(AriaRole.Link).ClickAsync();
        var kill = page.Page.GetByRole(AriaRole.Button, new() { Name = "Kill process" });
        await AspireRun.Expect(kill).ToBeVisibleAsync();
        await Assertions.Expect(page.Page).ToHaveURLAsync(run.Page.ToString(), new() { Timeout = 60_000 });
        await page.Page.ReloadAsync();
        await AspireRun.Expect(kill).ToBeVisibleAsync();
        Assert.True(Assert.Single(await page.Page.Context.CookiesAsync()).HttpOnly);
    }

    private static Task WaitUntilLiveAsync(IPage page) =>
        AspireRun.Expect(page.Locator("#link-text")).ToHaveTextAsync("live");

    /// <summary>Simulates a tab switch. The headless browser has no tabs and treats every page as visible.</summary>
    private static async Task HideAsync(IPage page, bool hidden) => await page.EvaluateAsync($$"""
        () => {
          Object.defineProperty(document, "hidden", { configurable: true, get: () => {{(hidden ? "true" : "false")}} });
          document.dispatchEvent(new Event("visibilitychange"));
        }
        """);
}
