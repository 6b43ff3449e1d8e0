namespace AspireElection.Tests.AppHost;

/// <summary>
/// Tests whether the AppHost runs the store servers in containers or locally, based on its first lines of output.
/// </summary>
[Suite(TestSuite.Topology)]
public sealed class AppHostServersTests
{
    private const string FailingRun = "run) echo 'Error: crun: operation not permitted' >&2; exit 126 ;;";
    private const string DockerError = "docker run failed: Error: crun: operation not permitted";

    public AppHostServersTests() => AppHostProcess.SkipUnlessLinux();

    [Fact]
    public async Task Containers_are_not_used_when_the_engine_responds_but_cannot_run_them()
    {
        using var engines = new FakeExecutables();
        engines.Add("docker", FailingRun);
        engines.Add("podman", "info) exit 1 ;;");
        using var host = Start(engines, "--servers", "auto");

        var line = await host.WaitForLineAsync("redis: ");
        Assert.Contains($"because {DockerError}; podman info failed: exit code 1", line, StringComparison.Ordinal);
        Assert.DoesNotContain("a container", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_AppHost_exits_with_code_2_and_one_error_line_if_requested_containers_cannot_run()
    {
        using var engines = new FakeExecutables();
        engines.Add("docker", FailingRun);
        engines.Add("podman", FailingRun);
        using var host = Start(engines, "--servers", "containers");
        await host.WaitForExitAsync(Wait.Startup);

        Assert.Equal(2, host.ExitCode);
        Assert.Equal(
            $"--servers containers: {DockerError}; podman run failed: Error: crun: operation not permitted. " +
            "Start or fix the container engine, or omit --servers",
            Assert.Single(host.Errors, l => l.Length > 0));
    }

    [Fact]
    public async Task The_console_says_what_it_waits_for_prints_the_links_once_and_names_each_leader()
    {
        const string Token = "0123456789abcdef";
        var environment = new Dictionary<string, string> { ["ELECTION_ADMIN_TOKEN"] = Token };
        using var host = new AppHostProcess(environment, "--servers", "embedded", "--replicas", "1");
        var worker = await host.AddressAsync("worker");
        var ready = await host.WaitForLineAsync("ready: ");

        Assert.Contains($"the cache is warm ({worker}/products)", ready, StringComparison.Ordinal);
        Assert.DoesNotMatch("DataProtection|info: ", host.Output);
        Assert.Matches(
            "(?s)waiting: for Aspire.*waiting: for the build.*waiting: for the workers[^\n]*\n\n" +
            "(?-s)worker: http.*\ndashboard: http.*\ndashboard-admin: http.*\naspire: http.*\n\n",
            host.Output);
        var aspire = new Uri(await host.AddressAsync("aspire"));
        Assert.Single(host.Lines, line => line.Contains(aspire.Authority, StringComparison.Ordinal));

        using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", Token) } };
        using var killed = await http.PostAsync(new Uri($"{worker}/election/leader-election-demo/kill"), null);
        killed.EnsureSuccessStatusCode();
        await Wait.UntilTrueAsync("the restarted worker is named", Wait.Startup, () =>
            host.Lines.Count(line => line == "leader: worker-1 now leads 'leader-election-demo'") == 2
                ? null
                : string.Join('\n', host.Lines));
        Assert.Single(host.Lines, ready);
    }

    /// <summary>By default, Aspire would choose Docker, which responds here but cannot run containers.</summary>
    [Fact]
    public async Task Aspire_is_configured_with_the_engine_that_can_run_containers()
    {
        using var engines = new FakeExecutables();
        engines.Add("docker", FailingRun);
        engines.Add("podman", "");
        using var host = Start(engines, "--servers", "auto", "--Logging:LogLevel:Aspire.Hosting.Dcp=Information");

        Assert.Equal(
            "redis: runs in a container, because podman is available", await host.WaitForLineAsync("redis: "));
        Assert.Equal(
            "postgres: runs in a container, because podman is available", await host.WaitForLineAsync("postgres: "));
        Assert.Contains(
            "--container-runtime \"podman\"",
            await host.WaitForLineAsync("      Starting DCP"),
            StringComparison.Ordinal);
        // A trial of another version would download a second image.
        var aspire = DistributedApplication.CreateBuilder();
        foreach (var server in new IResource[] { aspire.AddRedis("a").Resource, aspire.AddPostgres("b").Resource })
        {
            Assert.True(server.TryGetContainerImageName(out var image));
            Assert.Contains($"image inspect {image}", engines.CallsOf("podman"));
        }
    }

    [Theory, AlsoTimed]
    [InlineData("redis")]
    [InlineData("postgres")]
    public async Task Without_containers_or_local_servers_the_AppHost_runs_embedded_ones_and_leaves_nothing_behind(
        string store)
    {
        using var engines = new FakeExecutables();
        engines.Add("docker", FailingRun);
        engines.Add("setpriv", "*) exit 1 ;;");
        using var host = new AppHostProcess(
            new Dictionary<string, string> { ["PATH"] = engines.Path, ["ASPIRE_CONTAINER_RUNTIME"] = "docker" },
            ["--servers", "auto", "--store", store, "--replicas", "1"]);

        Assert.StartsWith(
            $"{store}: the workers use the embedded Garnet as their Redis store and SQLite as their database, " +
            $"because {DockerError}, and this machine has no ",
            await host.WaitForLineAsync($"{store}: "),
            StringComparison.Ordinal);
        await Wait.UntilTrueAsync("the migration creates the database", Wait.Startup, () =>
            host.Folders.Any(folder => File.Exists(Path.Combine(folder, "products.db"))) ? null : "it does not exist");

        await StopAndAssertCleanAsync(host);
    }

    [Fact, AlsoTimed]
    public async Task If_Garnet_cannot_start_the_AppHost_uses_the_file_store_and_says_why()
    {
        using var host = new AppHostProcess(
            new Dictionary<string, string>(), "--servers", "embedded", "--replicas=1", "--GarnetAssembly=missing.dll");

        var line = await host.WaitForLineAsync("redis: ");
        Assert.Matches("^redis: not started, because .*, and Garnet failed: .*; using the file store instead$", line);
        await host.AddressAsync("worker");
        Assert.Single(host.Folders);

        await StopAndAssertCleanAsync(host);
    }

    [Fact]
    public async Task A_stop_while_Aspire_builds_the_projects_prints_no_error_and_leaves_nothing_behind()
    {
        using var host = new AppHostProcess(new Dictionary<string, string>(), "--store", "file");
        await host.WaitForLineAsync("waiting: for the build");

        await StopAndAssertCleanAsync(host);

        Assert.Equal(0, host.ExitCode);
        Assert.DoesNotContain(host.Lines, line => line.StartsWith("fail:", StringComparison.Ordinal));
        Assert.DoesNotContain(host.Lines, line => line.Contains("restarting", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_AppHost_reports_a_Redis_server_that_exits_while_the_workers_wait_for_it()
    {
        MachineServers.SkipUnlessSupported();
        using var programs = new FakeExecutables();
        programs.Add("redis-server", "*) exit 3 ;;");
        using var host = Start(programs, "--servers", "local");

        var line = await host.WaitForLineAsync("redis: not healthy");
        Assert.EndsWith(
            "its console log is in the Aspire dashboard. To run without it, use --store file",
            line,
            StringComparison.Ordinal);
        Assert.Contains(host.Lines, each => each.StartsWith("aspire: http", StringComparison.Ordinal));
    }

    private static async Task StopAndAssertCleanAsync(AppHostProcess host)
    {
        var limit = TimingBounds.Limit(TimeSpan.FromSeconds(10));
        host.Send(Signal.Terminate);
        await host.WaitForExitAsync(limit);
        Assert.Empty(host.Folders);
        await Wait.UntilTrueAsync("all processes exit", limit, () =>
            host.Processes is { Count: > 0 } remaining ? LinuxProcess.Describe(remaining) : null);
    }

    private static AppHostProcess Start(FakeExecutables engines, params string[] args) =>
        new(new Dictionary<string, string> { ["PATH"] = engines.Path }, args);
}
