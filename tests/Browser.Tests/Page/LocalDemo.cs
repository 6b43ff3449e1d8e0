using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Tests.AppHost;
using AspireElection.Tests.Browsing;

namespace AspireElection.Tests.Page;

/// <summary>
/// The demo's page and workers as processes on the file store, with a browser. It needs neither Aspire nor a server.
/// </summary>
internal sealed class LocalDemo : IAsyncDisposable
{
    public const string WorkersToken = "token-of-the-workers-of-a-test";
    public const string PageName = "page";

    private const string PageToken = "token-of-the-page-of-a-test";

    private readonly LockFolder folder = new();
    private readonly Dictionary<string, Process> processes = [];
    private readonly ConcurrentQueue<string> output = [];
    private readonly int port = FreePorts.Next();
    private readonly Chromium chromium;

    private LocalDemo(Chromium chromium) => this.chromium = chromium;

    public Uri AdminLink => new($"http://127.0.0.1:{port}/admin?token={PageToken}");

    /// <summary>The default is long, so that a lease does not expire on a busy machine.</summary>
    public string LeaseDuration { get; set; } = "30s";

    /// <summary>Further environment variables of the processes that start afterward. Null removes one.</summary>
    public Dictionary<string, string?> Variables { get; } = [];

    /// <summary>The connection string of a database in the demo's folder.</summary>
    public string Sqlite => $"Data Source={Path.Combine(folder.Path, "demo.db")};Pooling=false";

    public static async Task<LocalDemo> CreateAsync() => new(await Chromium.StartAsync());

    /// <summary>Starts the page and the workers, of which the first leads, and opens the admin link.</summary>
    public async Task<ElectionPage> StartAsync(params string[] workers)
    {
        await StartPageAsync();
        var browser = await OpenAsync(AdminLink);
        foreach (var worker in workers)
        {
            StartWorker(worker);
            await AspireRun.Expect(browser.Page.GetByRole(AriaRole.Rowheader, new() { Name = worker }))
                .ToBeVisibleAsync(new() { Timeout = (float)Wait.Startup.TotalMilliseconds });
            await AspireRun.Expect(browser.Page.Locator(".leader .name")).ToHaveTextAsync(workers[0]);
        }

        await browser.Page.ReloadAsync();
        await AspireRun.Expect(browser.Page.GetByLabel("Target")).ToBeVisibleAsync();
        return browser;
    }

    /// <summary>Starts quorum peers, which serve the page themselves, and opens that of the first.</summary>
    public async Task<ElectionPage> StartQuorumAsync(params string[] peers)
    {
        var ports = peers.Select((_, index) => index == 0 ? port : FreePorts.Next()).ToList();
        // Only then may a peer keep its data in a temporary folder.
        Variables["DOTNET_ENVIRONMENT"] = "Development";
        Variables["ELECTION_STORE"] = "quorum";
        Variables["PEERS"] = string.Join(',', peers.Zip(ports, (peer, own) => $"{peer}=http://127.0.0.1:{own}"));
        Variables["INITIAL_LEADER"] = string.Join(',', peers);
        Variables["ELECTION_CLUSTER_KEY"] = new string('k', 32);
        foreach (var peer in peers)
            StartWorker(peer);

        await WaitForLineAsync($"listening: http://127.0.0.1:{port}");
        var browser = await OpenAsync(AdminLink);
        await AspireRun.Expect(browser.Page.GetByLabel("Target").Locator("option"))
            .ToHaveCountAsync(peers.Length + 1, new() { Timeout = (float)Wait.Startup.TotalMilliseconds });
        return browser;
    }

    /// <summary>Opens an address in a new browser profile.</summary>
    public Task<ElectionPage> OpenAsync(Uri address) =>
        ElectionPage.OpenAsync(chromium, address, 1280, ColorScheme.Light, script: true);

    public void StartWorker(string node) =>
        Start(node, "Workers", "--node-id", node, "--lease-duration", LeaseDuration);

    public Task StopWorkerAsync(string node)
    {
        Signal.Send(processes[node].Id, Signal.Terminate);
        return WaitForExitAsync(node);
    }

    public Task KillAsync(string name)
    {
        processes[name].Kill();
        return WaitForExitAsync(name);
    }

    public async Task RestartPageAsync()
    {
        await KillAsync(PageName);
        output.Clear();
        await StartPageAsync();
    }

    public async Task WaitForExitAsync(string name)
    {
        await processes[name].WaitForExitAsync().WaitAsync(AspireRun.WaitTimeout);
        processes.Remove(name, out var process);
        process!.Dispose();
    }

    /// <summary>Returns the rest of the first printed line that has the prefix.</summary>
    public Task<string> WaitForLineAsync(string prefix) =>
        Wait.UntilAsync<string>($"the line '{prefix}…'", Wait.Startup, () => Task.FromResult((
            output.FirstOrDefault(line => line.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..],
            string.Join('\n', output.TakeLast(5)))));

    public async ValueTask DisposeAsync()
    {
        await chromium.DisposeAsync();
        foreach (var name in processes.Keys.ToList())
            await KillAsync(name);

        folder.Dispose();
    }

    public async Task StartPageAsync()
    {
        Start(PageName, "Dashboard", "--port", $"{port}");
        await WaitForLineAsync("Election page for ");
    }

    private void Start(string name, string project, params string[] flags)
    {
        // The build output has one folder per project, with one subfolder per configuration.
        var own = new DirectoryInfo(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));
        var assembly = Path.Combine(own.Parent!.Parent!.FullName, project, own.Name, $"{project}.dll");
        var store = Path.Combine(folder.Path, "store");
        var start = new ProcessStartInfo("dotnet", [assembly, "--lock-dir", store, .. flags])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["ELECTION_STORE"] = "file",
                ["DASHBOARD_ADMIN_TOKEN"] = PageToken,
                ["ELECTION_ADMIN_TOKEN"] = WorkersToken,
            },
        };
        foreach (var (variable, value) in Variables)
            start.Environment[variable] = value;

        var process = Process.Start(start)!;
        processes.Add(name, process);
        process.OutputDataReceived += (_, line) => output.Enqueue(line.Data ?? "");
        process.ErrorDataReceived += (_, line) => output.Enqueue(line.Data ?? "");
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }
}
