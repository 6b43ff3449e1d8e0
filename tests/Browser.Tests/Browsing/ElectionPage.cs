using System.Collections.Concurrent;
using System.Text.Json;
using AspireElection.Tests.AppHost;

namespace AspireElection.Tests.Browsing;

/// <summary>
/// The election page, open in a separate browser profile. It records every browser error while it is open.
/// </summary>
internal sealed class ElectionPage : IAsyncDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);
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
            Confirmations.Enqueue(dialog.Message);
            _ = AcceptsConfirmations ? dialog.AcceptAsync() : dialog.DismissAsync();
        };
        page.PageError += (_, error) => problems.Enqueue($"script error: {error}");
        page.RequestFailed += (_, request) =>
        {
            // Leaving a page aborts its event stream, which the browser reports as a failed request.
            if (request is { ResourceType: "eventsource", Failure: "net::ERR_ABORTED" }) return;
            // A navigation also cancels a refresh of the page's content that is in progress.
            if (request is { ResourceType: "fetch", Method: "GET", Failure: "net::ERR_ABORTED" }) return;
            // Chromium (not its headless shell) requests the icon after the load event, and a reload cancels that
            // request. A missing icon is still reported, as an error response.
            if (request.Failure == "net::ERR_ABORTED" && request.Url.EndsWith(".svg", StringComparison.Ordinal)) return;
            problems.Enqueue($"request failed: {request.Method} {request.Url}: {request.Failure}");
        };
        page.Response += (_, response) =>
        {
            if (response.Status >= 400) problems.Enqueue(
                $"response {response.Status}: {response.Request.Method} {response.Url}");
        };
    }

    public IPage Page { get; }

    /// <summary>The messages of the confirmation dialogs that the page has shown.</summary>
    public ConcurrentQueue<string> Confirmations { get; } = [];

    /// <summary>Whether confirmation dialogs are accepted.</summary>
    public bool AcceptsConfirmations { get; set; } = true;

    /// <param name="chromium">The browser that opens the election page.</param>
    /// <param name="address">The URL of the page.</param>
    /// <param name="width">The viewport width, in pixels.</param>
    /// <param name="scheme">The color scheme.</param>
    /// <param name="script">Whether JavaScript is enabled.</param>
    /// <param name="initScript">A script that runs before the page's script.</param>
    public static async Task<ElectionPage> OpenAsync(
        Chromium chromium, Uri address, int width, ColorScheme scheme, bool script, string? initScript = null)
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
            context.SetDefaultTimeout((float)s_timeout.TotalMilliseconds);
            await context.AddInitScriptAsync(Script.Recorder);
            await context.AddInitScriptAsync(Script.Reader);
            if (initScript is not null) await context.AddInitScriptAsync(initScript);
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

    /// <summary>
    /// Waits for the first page state recorded since <paramref name="since"/> that matches the predicate.
    /// </summary>
    public Task<PageState> WaitForRecordedStateAsync(
        string what, Func<PageState, bool> predicate, DateTimeOffset since = default) =>
        Wait.UntilAsync<PageState>(what, s_timeout, async () =>
        {
            var states = await GetStatesAsync();
            return (
                states.FirstOrDefault(s => s.When >= since && predicate(s)),
                $"the page shows: {states.LastOrDefault()?.Sentence}");
        });

    /// <summary>Waits until the current state of the page matches the predicate.</summary>
    public Task<PageState> WaitForCurrentStateAsync(string what, Func<PageState, bool> predicate) =>
        Wait.UntilAsync<PageState>(what, s_timeout, async () =>
        {
            var last = (await GetStatesAsync()).LastOrDefault();
            return (
                last is not null && predicate(last) ? last : null,
                $"the page shows: {last?.Sentence} {last?.Transition}");
        });

    /// <summary>Returns the message of the first confirmation. That of a job command comes from the server.</summary>
    public Task<string> WaitForConfirmationAsync() => Wait.UntilAsync<string>(
        "a confirmation", s_timeout, () => Task.FromResult((Confirmations.FirstOrDefault(), "none was shown")));

    public async Task<T> EvaluateAsync<T>(string expression)
    {
        var result = await Page.EvaluateAsync(expression)
            ?? throw new InvalidOperationException($"The expression returned no value: {expression}");
        return result.Deserialize<T>(JsonSerializerOptions.Web)!;
    }

    /// <summary>Asserts that there were no console errors or warnings, script errors, or failed requests.</summary>
    public void AssertNoBrowserErrors() => Findings.AssertNone("The browser reported errors", problems);

    public async ValueTask DisposeAsync() => await context.CloseAsync();

    private Task<PageState[]> GetStatesAsync() => EvaluateAsync<PageState[]>("window.states");
}

/// <summary>
/// A state of the election page and the browser time at which it appeared. <c>Transition</c> is the newest leader
/// change, <c>Command</c> the newest failover test, and <c>Board</c> the full text. The property names must match
/// recorder.js.
/// </summary>
internal sealed record PageState(
    long At, string Leader, long Term, string Condition, string Sentence, string Transition, string Command,
    string Board)
{
    /// <summary>The term that the newest leader change began, or 0 until that change is recorded.</summary>
    public long TransitionTerm { get; init; }

    public DateTimeOffset When => DateTimeOffset.FromUnixTimeMilliseconds(At);
}
