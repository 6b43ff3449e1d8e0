using AspireElection.AppHost.Servers;
using AspireElection.Tests.AppHost;

namespace AspireElection.Tests.Browsing;

/// <summary>Launches Chromium from <c>PATH</c> or from the user's cache.</summary>
internal sealed class Chromium : IAsyncDisposable
{
    private static readonly string[] s_names = ["chromium", "chromium-browser", "google-chrome"];
    private readonly IPlaywright playwright;
    private readonly IBrowser browser;

    private Chromium(IPlaywright playwright, IBrowser browser) =>
        (this.playwright, this.browser) = (playwright, browser);

    public static async Task<Chromium> StartAsync()
    {
        var executable = Programs.Require("chromium", Find);
        var playwright = await Playwright.CreateAsync();
        try
        {
            return new Chromium(playwright, await playwright.Chromium.LaunchAsync(new BrowserTypeLaunchOptions
            {
                ExecutablePath = executable,
                // Containers have a tiny /dev/shm, and the sandbox does not work as root. Background networking would
                // distort the timings.
                Args = ["--disable-dev-shm-usage", "--no-sandbox", "--disable-background-networking"],
                Timeout = (float)Wait.Startup.TotalMilliseconds,
            }));
        }
        catch
        {
            playwright.Dispose();
            throw;
        }
    }

    public Task<IBrowserContext> NewContextAsync(BrowserNewContextOptions options) => browser.NewContextAsync(options);

    public async ValueTask DisposeAsync()
    {
        await browser.CloseAsync();
        playwright.Dispose();
    }

    private static string? Find() =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Where(Path.IsPathFullyQualified)
            .SelectMany(folder => s_names.Select(name => Path.Combine(folder, name)))
            .Append(Path.Combine(ServerCache.Folder, "servers", "chromium", "bin", "chromium"))
            .FirstOrDefault(File.Exists);
}
