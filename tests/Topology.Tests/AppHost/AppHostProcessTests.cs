namespace AspireElection.Tests.AppHost;

public sealed class AppHostProcessTests
{
    private static readonly Dictionary<string, string> s_emptyEnvironment = [];

    [Theory]
    [InlineData("--replicas three", "--replicas three")]
    [InlineData("--store", "--store")]
    [InlineData("-x=1", "-x: a flag with a value needs two dashes; use --x")]
    [InlineData("--store postgres://u:geheim@h/db", "--store ***: invalid value")]
    [InlineData("--AppHost:Theirs -x=1 --store floppy", "--store floppy")]
    public async Task An_invalid_flag_makes_the_AppHost_exit_with_code_2_and_print_one_line_that_names_the_flag(
        string flags, string expectedPrefix)
    {
        using var host = new AppHostProcess(s_emptyEnvironment, flags.Split(' '));
        await host.WaitForExitAsync(Wait.Startup);

        Assert.Equal(2, host.ExitCode);
        var line = Assert.Single(host.Errors, l => l.Length > 0);
        Assert.StartsWith(expectedPrefix, line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_quorum_store_outside_Development_makes_the_AppHost_exit_with_code_2_and_print_one_line()
    {
        var environment = new Dictionary<string, string> { ["DOTNET_ENVIRONMENT"] = "Staging" };
        using var host = new AppHostProcess(environment, "--store", "quorum");
        await host.WaitForExitAsync(Wait.Startup);

        Assert.Equal(2, host.ExitCode);
        Assert.Matches("^--store quorum: .*Staging.*Development$", Assert.Single(host.Errors, l => l.Length > 0));
    }

    [Fact]
    public async Task All_invalid_AppHost_flags_are_reported_together()
    {
        using var host =
            new AppHostProcess(s_emptyEnvironment, "--store", "floppy", "--replicas", "0", "--servers=cloud");
        await host.WaitForExitAsync(Wait.Startup);

        Assert.Equal(2, host.ExitCode);
        Assert.Equal(
            ["--store floppy", "--replicas 0", "--servers cloud"],
            host.Errors.Where(l => l.Length > 0).Select(l => l.Split(':')[0]));
    }

    /// <summary>
    /// Loopback requests must bypass the HTTP proxy: the workers start only after etcd passes its HTTP health check,
    /// and a dashboard is opened in the browser only once it is healthy.
    /// </summary>
    [Fact, Suite(TestSuite.Topology), AlsoTimed]
    public async Task AppHost_links_work_despite_an_HTTP_proxy_and_only_the_admin_link_enables_failover_tests()
    {
        using var opener = new FakeExecutables();
        opener.Add("xdg-open", "");
        using var failingProxy = new StubHttpServer(_ => StubHttpServer.Http("502 Bad Gateway"));
        var proxy = failingProxy.Address;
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
            opener.CallsOf("xdg-open") is var opened && opened.Order().SequenceEqual(pages.Order())
                ? null
                : string.Join(' ', opened));

        Assert.Matches($"^{page}/admin\\?token=[0-9a-f]{{32}}$", admin);
        using var http = new HttpClient { Timeout = TimingBounds.Limit(TimeSpan.FromSeconds(5)) };
        Assert.Contains("read-only for you", await http.GetStringAsync(new Uri(page)), StringComparison.Ordinal);
        Assert.Contains("action=\"drills\"", await http.GetStringAsync(new Uri(admin)), StringComparison.Ordinal);

        Assert.DoesNotContain(
            host.Lines.Concat(host.Errors),
            l =>
                l.Contains(admin[^32..], StringComparison.Ordinal) &&
                !l.StartsWith("dashboard-admin: ", StringComparison.Ordinal));
    }

    [Fact, Suite(TestSuite.Topology)]
    public async Task On_a_quorum_the_links_lead_to_the_election_page_of_a_worker()
    {
        AppHostProcess.SkipUnlessLinux();
        using var host = new AppHostProcess(s_emptyEnvironment, "--store", "quorum");
        await host.WaitForLineAsync("ready: ");
        using var http = new HttpClient();

        Assert.Contains("read-only for you", await http.GetStringAsync(await host.AddressAsync("dashboard")));
        Assert.Contains("Kill process", await http.GetStringAsync(await host.AddressAsync("dashboard-admin")));
        Assert.DoesNotMatch(@"debug/Dashboard\b", LinuxProcess.Describe(host.Processes));
    }

    [Theory, Suite(TestSuite.Topology)]
    [InlineData(4700)]
    [InlineData(5050)]
    public async Task Stopping_the_AppHost_around_the_restart_of_a_worker_prints_no_error(int millisecondsAfterExit)
    {
        AppHostProcess.SkipUnlessLinux();
        using var host = new AppHostProcess(s_emptyEnvironment, "--store", "file", "--replicas", "2");
        await host.AddressAsync("worker");
        var worker = host.Processes.Last(id => LinuxProcess.Describe([id]).Contains("Workers"));
        LinuxProcess.Send([worker], Signal.Kill);
        Assert.True(SpinWait.SpinUntil(() => host.Lines.Any(line => line.Contains("restarting it")), Wait.Startup));

        // The restart begins five seconds after that line, and prints nothing to wait for.
        await Task.Delay(TimeSpan.FromMilliseconds(millisecondsAfterExit));
        host.Send(Signal.Terminate);
        await host.WaitForExitAsync(Wait.Startup);

        Assert.DoesNotMatch("Exception|Failed to restart", host.Output);
    }

    /// <summary>Aspire's startup does not complete until the workers are created, and they wait for Redis.</summary>
    [Fact, Suite(TestSuite.Topology), AlsoTimed]
    public async Task The_AppHost_prints_its_links_and_handles_SIGTERM_while_Redis_is_unhealthy()
    {
        MachineServers.SkipUnlessSupported();
        var folder = Directory.CreateTempSubdirectory("election-deaf-").FullName;
        try
        {
            var unresponsiveServer = Path.Combine(folder, "redis-server");
            await File.WriteAllTextAsync(unresponsiveServer, "#!/bin/sh\nexec sleep 600\n");
            using (var chmod = System.Diagnostics.Process.Start(
                "/bin/sh", ["-c", $"chmod a+rx {folder} {unresponsiveServer}"])) await chmod.WaitForExitAsync();
            using var host = new AppHostProcess(
                new Dictionary<string, string> { ["PATH"] = $"{folder}:{Environment.GetEnvironmentVariable("PATH")}" },
                "--store",
                "redis");
            await host.WaitForLineAsync("waiting: for redis to respond");
            await host.AddressAsync("aspire");
            host.Send(Signal.Terminate);
            await host.WaitForExitAsync(TimingBounds.Limit(TimeSpan.FromSeconds(15)));

            Assert.Equal(0, host.ExitCode);
            Assert.DoesNotContain(host.Lines, l => l.StartsWith("waiting: for the workers", StringComparison.Ordinal));
            Assert.DoesNotContain("sleep 600", LinuxProcess.Describe(host.Processes), StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact, Suite(TestSuite.Topology), AlsoTimed]
    public async Task SIGTERM_stops_the_AppHost_and_all_its_child_processes()
    {
        using var host = new AppHostProcess(s_emptyEnvironment, "--store", "redis");
        await host.AddressAsync("worker");
        // The workers start from their built assemblies, which avoids the seconds that `dotnet run` takes.
        Assert.DoesNotContain("run --project", LinuxProcess.Describe(host.Processes), StringComparison.Ordinal);
        await host.AddressAsync("aspire");
        host.Send(Signal.Terminate);
        await host.WaitForExitAsync(TimingBounds.Limit(TimeSpan.FromSeconds(10)));

        Assert.Equal(0, host.ExitCode);
        var remaining = host.Processes;
        Assert.DoesNotContain("Workers.dll", LinuxProcess.Describe(remaining), StringComparison.Ordinal);
        Assert.DoesNotContain("redis-server", LinuxProcess.Describe(remaining), StringComparison.Ordinal);
        // Aspire's control plane exits last, and the AppHost does not wait for it.
        await Wait.UntilTrueAsync("all processes exit", TimingBounds.Limit(TimeSpan.FromSeconds(10)), () =>
            host.Processes is { Count: > 0 } remaining ? LinuxProcess.Describe(remaining) : null);
    }

    [Fact, Suite(TestSuite.Topology)]
    public async Task All_child_processes_exit_within_thirty_seconds_after_the_AppHost_is_killed()
    {
        using var host = new AppHostProcess(s_emptyEnvironment, "--store", "redis");
        await host.AddressAsync("worker");
        host.Send(Signal.Kill);

        await Wait.UntilTrueAsync("all processes exit", TimeSpan.FromSeconds(30), () =>
            host.Processes is { Count: > 0 } remaining ? LinuxProcess.Describe(remaining) : null);
    }
}
