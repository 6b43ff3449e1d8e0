using AspireElection.Tests.Machine;
namespace AspireElection.Topology.Tests;

public sealed class AppHostProcessTests
{
    private static readonly Dictionary<string, string> s_plain = [];

    [Theory]
    [InlineData("--replicas three", "--replicas three")]
    [InlineData("--store", "--store")]
    [InlineData("-x=1", "-x=1: Aspire reads no value of a flag with one dash; allowed: --x=1")]
    [InlineData("--AppHost:Theirs -x=1 --store floppy", "--store floppy")]
    public async Task A_wrong_flag_ends_with_code_2_and_one_line_that_names_it(string flags, string named)
    {
        using var host = new AppHostProcess(s_plain, flags.Split(' '));
        await host.WaitForExitAsync(Wait.Startup);

        Assert.Equal(2, host.ExitCode);
        var line = Assert.Single(host.Errors, l => l.Length > 0);
        Assert.StartsWith(named, line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_flags_are_all_reported_at_once()
    {
        using var host = new AppHostProcess(s_plain, "--store", "floppy", "--replicas", "0", "--servers=cloud");
        await host.WaitForExitAsync(Wait.Startup);

        Assert.Equal(2, host.ExitCode);
        Assert.Equal(["--store floppy", "--replicas 0", "--servers cloud"], host.Errors.Where(l => l.Length > 0).Select(l => l.Split(':')[0]));
    }

    [Fact]
    public async Task Wrong_settings_that_the_workers_would_inherit_end_it_with_code_2_and_a_line_each()
    {
        var wrong = new Dictionary<string, string> { ["LEASE_DURATION"] = "soon", ["NODE_TIMEOUT"] = "", ["ELECTION_ADMIN_TOKEN"] = "short", ["DASHBOARD_ADMIN_TOKEN"] = "0123456789abcdeä" };
        using var host = new AppHostProcess(wrong, "--store", "file");
        await host.WaitForExitAsync(Wait.Startup);

        Assert.Equal(2, host.ExitCode);
        Assert.Equal(
            [
                "LEASE_DURATION is 'soon'; allowed: a duration up to 24 hours such as 500ms, 15s, 1m or 00:01:30",
                "ELECTION_ADMIN_TOKEN has 5 characters; allowed: at least 16",
                "DASHBOARD_ADMIN_TOKEN has a character that is none of printable ASCII; allowed: letters, digits, signs and spaces",
            ],
            host.Errors.Where(l => l.Length > 0));
    }

    /// <summary>A proxy of the environment is not for this machine: the workers wait for an etcd that answers, a page is opened once it does.</summary>
    [Fact, IntegrationTier]
    public async Task The_printed_links_lead_to_both_pages_past_any_proxy_and_one_of_them_opens_the_drills()
    {
        using var opener = new StandInPrograms();
        opener.Add("xdg-open", "");
        using var refusing = new AnsweringPort(_ => AnsweringPort.Http("502 Bad Gateway"));
        var proxy = refusing.Address;
        var environment = new Dictionary<string, string>
        {
            ["HTTP_PROXY"] = proxy,
            ["HTTPS_PROXY"] = proxy,
            ["http_proxy"] = proxy,
            ["https_proxy"] = proxy,
            ["NO_PROXY"] = "",
            ["PATH"] = opener.Path,
        };
        using var host = new AppHostProcess(environment, "--store", "etcd", "--open");
        await host.AddressAsync("worker");
        var page = await host.AddressAsync("dashboard");
        var admin = await host.AddressAsync("dashboard-admin");
        string[] pages = [$"{page}/", await host.AddressAsync("aspire")];
        await Wait.UntilTrueAsync("both pages are opened, once each", Wait.Startup, () =>
            opener.CallsOf("xdg-open") is var opened && opened.Order().SequenceEqual(pages.Order()) ? null : string.Join(' ', opened));

        Assert.Matches($"^{page}/admin\\?token=[0-9a-f]{{32}}$", admin);
        using var http = new HttpClient(new HttpClientHandler { AllowAutoRedirect = false }) { Timeout = TimingBounds.Limit(TimeSpan.FromSeconds(5)) };
        Assert.Contains("read-only for you", await http.GetStringAsync(new Uri(page)), StringComparison.Ordinal);
        Assert.Contains("action=\"drills\"", await http.GetStringAsync(new Uri(admin)), StringComparison.Ordinal);

        Assert.DoesNotContain(host.Lines.Concat(host.Errors), l => l.Contains(admin[^32..], StringComparison.Ordinal) && !l.StartsWith("dashboard-admin: ", StringComparison.Ordinal));
    }

    /// <summary>Aspire's start goes on until the workers are created, and these wait for Redis.</summary>
    [Fact, FullTier]
    public async Task The_Aspire_dashboard_is_told_and_a_signal_heeded_while_a_server_is_not_healthy()
    {
        MachineServers.SkipUnlessSupported();
        var folder = Directory.CreateTempSubdirectory("election-deaf-").FullName;
        try
        {
            var deaf = Path.Combine(folder, "redis-server");
            await File.WriteAllTextAsync(deaf, "#!/bin/sh\nexec sleep 600\n");
            using (var allowed = System.Diagnostics.Process.Start("/bin/sh", ["-c", $"chmod a+rx {folder} {deaf}"])) await allowed.WaitForExitAsync();
            using var host = new AppHostProcess(
                new Dictionary<string, string> { ["PATH"] = $"{folder}:{Environment.GetEnvironmentVariable("PATH")}" }, "--store", "redis");
            await host.AddressAsync("aspire");
            host.Send(Signal.Terminate);
            await host.WaitForExitAsync(TimingBounds.Limit(TimeSpan.FromSeconds(15)));

            Assert.Equal(0, host.ExitCode);
            Assert.DoesNotContain(host.Lines, l => l.StartsWith("worker: ", StringComparison.Ordinal));
            Assert.DoesNotContain("sleep 600", LinuxProcess.Describe(host.Processes), StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact, IntegrationTier]
    public async Task SIGTERM_stops_the_AppHost_and_all_its_child_processes()
    {
        using var host = new AppHostProcess(s_plain, "--store", "redis");
        await host.AddressAsync("worker");
        // The programs that are built already, without the seconds that `dotnet run` takes.
        Assert.DoesNotContain("run --project", LinuxProcess.Describe(host.Processes), StringComparison.Ordinal);
        await host.AddressAsync("aspire");
        host.Send(Signal.Terminate);
        await host.WaitForExitAsync(TimingBounds.Limit(TimeSpan.FromSeconds(10)));

        Assert.Equal(0, host.ExitCode);
        var left = host.Processes;
        Assert.DoesNotContain("Workers.dll", LinuxProcess.Describe(left), StringComparison.Ordinal);
        Assert.DoesNotContain("redis-server", LinuxProcess.Describe(left), StringComparison.Ordinal);
        // The control plane itself goes last, and nobody waits for that.
        await Wait.UntilTrueAsync("all processes end", TimingBounds.Limit(TimeSpan.FromSeconds(10)), () =>
            host.Processes is { Count: > 0 } left ? LinuxProcess.Describe(left) : null);
    }

    [Fact, FullTier]
    public async Task Nothing_is_left_thirty_seconds_after_a_kill()
    {
        using var host = new AppHostProcess(s_plain, "--store", "redis");
        await host.AddressAsync("worker");
        host.Send(Signal.Kill);

        await Wait.UntilTrueAsync("all processes end", TimeSpan.FromSeconds(30), () =>
            host.Processes is { Count: > 0 } left ? LinuxProcess.Describe(left) : null);
    }
}
