using System.Collections.Concurrent;
using System.Text.Json;

namespace AspireElection.Dashboard.Tests.Browsing;

/// <summary>
/// The election page, open in a separate browser profile. It records every browser error while it is open.
/// </summary>
internal sealed class ElectionPage : IAsyncDisposable
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);
    private readonly IBrowserContext context;
    private readonly ConcurrentQueue<string> problems = [];

    private ElectionPage(IBrowserContext context, IPage page)
    {
        (this.context, Page) = (context, page);
        page.Console += (_, message) =>
        {
            if (message.Type is "error" or "warning") problems.Enqueue($"console {message.Type}: {message.Text}");
        };
        page.Dialog += (_, dialog) =>
        {
            Questions.Enqueue(dialog.Message);
            _ = Says ? dialog.AcceptAsync() : dialog.DismissAsync();
        };
        page.PageError += (_, error) => problems.Enqueue($"script error: {error}");
        page.RequestFailed += (_, request) =>
        {
            // Leaving a page aborts its event stream, which the browser reports as a failed request.
            if (request is { ResourceType: "eventsource", Failure: "net::ERR_ABORTED" }) return;
            // Chromium (not its headless shell) requests the icon after the load event, and a reload cancels that
            // request. A missing icon is still reported, as an error response.
            if (request.Failure == "net::ERR_ABORTED" && request.Url.EndsWith(".svg", StringComparison.Ordinal)) return;
            problems.Enqueue($"request failed: {request.Method} {request.Url}: {request.Failure}");
        };
        page.Response += (_, response) =>
        {
            if (response.Status >= 400) problems.Enqueue($"response {response.Status}: {response.Request.Method} {response.Url}");
        };
    }

    public IPage Page { get; }

    /// <summary>The messages of the confirmation dialogs that the page has shown.</summary>
    public ConcurrentQueue<string> Questions { get; } = [];

    /// <summary>Whether confirmation dialogs are accepted.</summary>
    public bool Says { get; set; } = true;

    /// <param name="chromium">The browser.</param>
    /// <param name="address">The URL of the page.</param>
    /// <param name="width">The viewport width, in pixels.</param>
    /// <param name="scheme">The color scheme.</param>
    /// <param name="script">Whether JavaScript is enabled.</param>
    /// <param name="extra">A script that runs before the page's script.</param>
    public static async Task<ElectionPage> OpenAsync(
        Chromium chromium, Uri address, int width, ColorScheme scheme, bool script, string? extra = null)
    {
        var context = await chromium.NewContextAsync(new BrowserNewContextOptions
        {
            // The viewport is tall enough for the whole page, so content below the fold is checked too.
            ViewportSize = new ViewportSize { Width = width, Height = 3000 },
            ColorScheme = scheme,
            JavaScriptEnabled = script,
        });
        try
        {
            context.SetDefaultTimeout((float)s_limit.TotalMilliseconds);
            await context.AddInitScriptAsync(Script.Recorder);
            await context.AddInitScriptAsync(Script.Reader);
            if (extra is not null) await context.AddInitScriptAsync(extra);
            var page = new ElectionPage(context, await context.NewPageAsync());
            await page.Page.GotoAsync(address.ToString());
            return page;
        }
        catch
        {
            await context.CloseAsync();
            throw;
        }
    }

    /// <summary>Waits for the first recorded state since <paramref name="since"/> that matches the predicate.</summary>
    public Task<Shown> UntilShownAsync(string what, Func<Shown, bool> wanted, DateTimeOffset since = default) =>
        Wait.UntilAsync<Shown>(what, s_limit, async () =>
        {
            var seen = await SeenAsync();
            return (seen.FirstOrDefault(s => s.When >= since && wanted(s)), $"the page shows: {seen.LastOrDefault()?.Sentence}");
        });

    /// <summary>Waits until the current state of the page matches the predicate.</summary>
    public Task<Shown> UntilShowsAsync(string what, Func<Shown, bool> wanted) =>
        Wait.UntilAsync<Shown>(what, s_limit, async () =>
        {
            var last = (await SeenAsync()).LastOrDefault();
            return (last is not null && wanted(last) ? last : null, $"the page shows: {last?.Sentence} {last?.Transition}");
        });

    public async Task<T> AskAsync<T>(string expression)
    {
        var answer = await Page.EvaluateAsync(expression)
            ?? throw new InvalidOperationException($"The expression returned no value: {expression}");
        return answer.Deserialize<T>(JsonSerializerOptions.Web)!;
    }

    /// <summary>Asserts that there were no console errors or warnings, script errors, or failed requests.</summary>
    public void AssertNothingWentWrong() => Findings.AssertNone("The browser reported errors", problems);

    public async ValueTask DisposeAsync() => await context.CloseAsync();

    private Task<Shown[]> SeenAsync() => AskAsync<Shown[]>("window.states");
}

/// <summary>
/// A state of the page and the browser time at which it appeared. <c>Transition</c> and <c>Drill</c> are the newest
/// entries of their lists, and <c>Board</c> is the full text. The property names must match recorder.js.
/// </summary>
internal sealed record Shown(
    long At, string Leader, long Term, string Condition, string Sentence, string Transition, string Drill, string Board)
{
    public DateTimeOffset When => DateTimeOffset.FromUnixTimeMilliseconds(At);
}
