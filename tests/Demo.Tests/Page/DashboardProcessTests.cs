using System.Net;
using System.Net.Sockets;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Page;

/// <summary>Tests the settings and the sign-in of the demo's page, in its own process.</summary>
[Suite(TestSuite.Slow)]
public sealed class DashboardProcessTests : IAsyncDisposable
{
    private const string Token = "0123456789abcdef";
    private const string Commands = "drills";

    private readonly LockFolder _folder = new();
    private readonly WorkerProcesses _processes = [];
    private readonly HttpClient _browser = new();

    public async ValueTask DisposeAsync()
    {
        _browser.Dispose();
        await _processes.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_port_in_use_is_reported_in_one_line_with_exit_code_1()
    {
        using var occupied = new TcpListener(IPAddress.Loopback, 0);
        occupied.Start();
        var port = ((IPEndPoint)occupied.LocalEndpoint).Port;

        var page = Start($"--port {port}");

        Assert.Equal(1, await page.WaitForExitAsync());
        Assert.StartsWith($"Cannot listen on http://127.0.0.1:{port}: ", Assert.Single(page.Errors));
    }

    [Theory]
    [InlineData("--store quorum", "open /page/ on one of the workers")]
    [InlineData("--page-hosts *", "DASHBOARD_HOSTS has '*'; allowed: ")]
    [InlineData("--lease-duration soon", "AspireElection:LeaseDuration is 'soon'")]
    [InlineData("--lock-name a,b/c", "Election is 'b/c'")]
    public async Task An_invalid_setting_is_reported_in_one_line_with_exit_code_2(string flags, string expected)
    {
        var page = Start(flags);

        Assert.Equal(2, await page.WaitForExitAsync());
        Assert.Contains(expected, Assert.Single(page.Errors));
    }

    [Fact]
    public async Task On_loopback_anyone_reads_and_the_printed_link_makes_each_browser_an_admin()
    {
        var link = await ReadLinkAsync(Start("--lock-name first,second", "PORT=1"));
        using var other = new HttpClient();

        Assert.Contains("second", await _browser.GetStringAsync(new Uri(link, "/")));
        foreach (var browser in new[] { _browser, other })
        {
            Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(browser, new(link, Commands)));
            Assert.Equal(HttpStatusCode.OK, await StatusAsync(browser, link));
            Assert.Equal(HttpStatusCode.OK, await StatusAsync(browser, new(link, Commands)));
        }

        using var notForm = await _browser.PostAsync(new Uri(link, Commands), new StringContent("text"));
        Assert.Equal(HttpStatusCode.UnsupportedMediaType, notForm.StatusCode);
    }

    [Theory]
    [InlineData("--urls http://+:PORT")]
    [InlineData("--port PORT --page-hosts elections.example.org")]
    public async Task A_page_that_other_machines_reach_is_read_only_and_opens_only_with_its_link(string flags)
    {
        var page = await StartWithTokenAsync(flags, Token);

        foreach (var path in new[] { "/", "/live", "/job", "/page.js", "/admin", "/admin?token=fedcba9876543210" })
            Assert.Equal((path, HttpStatusCode.Forbidden), (path, await StatusAsync(_browser, new(page, path))));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(_browser, new(page, $"/admin?token={Token}")));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(_browser, page));
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(_browser, new(page, Commands)));
        Assert.DoesNotContain(Token, _processes.GetOutput());
    }

    [Fact]
    public async Task The_token_of_the_admin_link_is_not_logged_at_any_level()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no SIGTERM.");
        var page = await StartWithTokenAsync(
            "--port PORT", Token, "Logging__LogLevel__Default=Trace", "Logging__LogLevel__Microsoft=Trace");

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(_browser, new(page, $"/admin?token={Token}")));
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(_browser, new(page, $"/typo/admin?token={Token}")));
        // The exit flushes the log.
        _processes[0].Stop();
        await _processes[0].WaitForExitAsync();

        Assert.DoesNotContain(Token, _processes.GetOutput());
    }

    [Fact]
    public async Task A_reader_is_admitted_by_another_replica_only_if_it_has_the_same_token()
    {
        string[] tokens = [Token, Token, "fedcba9876543210"];
        var pages = await Task.WhenAll(tokens.Select(token => StartWithTokenAsync("--urls http://+:PORT", token)));

        await StatusAsync(_browser, new(pages[0], $"/admin?token={Token}"));

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(_browser, pages[1]));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(_browser, pages[2]));
    }

    [Fact]
    public async Task The_page_accepts_IP_addresses_and_the_configured_host_names()
    {
        _browser.BaseAddress =
            await StartWithTokenAsync("--port PORT --page-hosts a.example.org,*.inner.example", Token);

        foreach (var host in new[] { "localhost:81", "10.0.0.7:8080", "[fd00::7]", "a.example.org", "b.Inner.example" })
            Assert.Equal((host, HttpStatusCode.OK), (host, await _browser.StatusAsync("/alive", host)));
        foreach (var host in new[] { "inner.example", "b.example.org", "10.0.0.7.example.org", "other", "" })
            Assert.Equal((host, HttpStatusCode.BadRequest), (host, await _browser.StatusAsync("/alive", host)));
    }

    [Fact]
    public async Task A_quorum_worker_serves_the_page_and_its_link()
    {
        var worker = _processes.Track(new WorkerProcess(
            $"--store quorum --node-id a --data-dir \"{_folder.Path}\" --peers a=http://127.0.0.1:{FreePorts.Next()}",
            $"ELECTION_CLUSTER_KEY={Token}",
            "DOTNET_ENVIRONMENT=Development"));
        var link = await ReadLinkAsync(worker);
        _browser.BaseAddress = link;

        Assert.Equal(HttpStatusCode.BadRequest, await _browser.StatusAsync("/page/", "intranet"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(_browser, new(link, $"page/{Commands}")));
        Assert.Contains("leader-election-demo", await _browser.GetStringAsync(link));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(_browser, new(link, $"page/{Commands}")));
    }

    [Fact]
    public async Task A_quorum_worker_behind_a_proxy_serves_the_page_only_with_its_link()
    {
        var port = FreePorts.Next();
        await ReadLinkAsync(_processes.Track(new WorkerProcess(
            $"--store quorum --node-id a --data-dir \"{_folder.Path}\" --peers a=http://127.0.0.1:{port} " +
            "--address elections.example.org",
            $"ELECTION_CLUSTER_KEY={Token}",
            "DOTNET_ENVIRONMENT=Development")));
        _browser.BaseAddress = new($"http://127.0.0.1:{port}");

        Assert.Equal(HttpStatusCode.Forbidden, await _browser.StatusAsync("/page/", "elections.example.org"));
    }

    private static async Task<HttpStatusCode> StatusAsync(HttpClient browser, Uri address)
    {
        using var response = await browser.GetAsync(address, HttpCompletionOption.ResponseHeadersRead);
        return response.StatusCode;
    }

    private WorkerProcess Start(string flags, params string[] variables) => _processes.Track(
        new WorkerProcess(WorkerProcess.StartInfo("Dashboard", $"--lock-dir \"{_folder.Path}\" {flags}"), variables));

    private async Task<Uri> StartWithTokenAsync(string flags, string token, params string[] variables)
    {
        var port = FreePorts.Next();
        var page = Start(
            flags.Replace("PORT", $"{port}", StringComparison.Ordinal),
            [$"DASHBOARD_ADMIN_TOKEN={token}", .. variables]);
        await WaitForLineAsync(page, "Election page for ");
        return new($"http://127.0.0.1:{port}/");
    }

    private async Task<Uri> ReadLinkAsync(WorkerProcess process) =>
        new((await WaitForLineAsync(process, "dashboard-admin: ")).Split(' ')[1]);

    private async Task<string> WaitForLineAsync(WorkerProcess process, string text)
    {
        await Wait.UntilAsync(
            () => process.Output.Any(line => line.Contains(text, StringComparison.Ordinal)),
            $"a line has '{text}'",
            _processes.GetOutput,
            WorkerProcess.StartTimeout);
        return process.Output[process.Output.IndexOfLine(text)];
    }
}
