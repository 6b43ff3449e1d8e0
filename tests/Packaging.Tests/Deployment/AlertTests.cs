using System.Diagnostics;
using System.Text.Json;
using AspireElection.AppHost.Servers;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Deployment;

/// <summary>Evaluates <c>deploy/prometheus/alerts.yml</c> with promtool, and with Prometheus on real workers.</summary>
[Collection(SdkCommands.Name)]
public sealed class AlertTests : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(3);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("aspire-election-alerts-");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly List<Process> _processes = [];
    private readonly LastLines _output = new();
    private readonly int _port = FreePorts.Next();

    private static string Rules => Path.Combine(SourceFolder.Root, "deploy", "prometheus");

    private string FailIf => Path.Combine(_folder.FullName, "fail");

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            process.Dispose();
        }

        _http.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task The_rules_pass_their_unit_tests()
    {
        var promtool = Start(
            Path.Combine(Path.GetDirectoryName(Prometheus)!, "promtool"),
            "test",
            "rules",
            Path.Combine(Rules, "alerts.test.yml"));
        await promtool.WaitForExitAsync().WaitAsync(WaitTimeout);
        Assert.True(promtool.ExitCode == 0, _output.ToString());
    }

    [Fact]
    public async Task A_rolling_update_fires_no_alert_but_a_failing_job_and_a_stopped_store_do()
    {
        await using var redis = new RedisServer();
        await redis.StartAsync();
        int[] ports = [.. Enumerable.Range(0, 4).Select(_ => FreePorts.Next())];
        await StartPrometheusAsync(ports);
        Process[] old = [await StartWorkerAsync(ports[0]), await StartWorkerAsync(ports[1])];

        foreach (var (worker, port) in old.Zip(ports[2..]))
        {
            await StartWorkerAsync(port);
            Signal.Send(worker.Id, Signal.Terminate);
            await worker.WaitForExitAsync().WaitAsync(WaitTimeout);
        }

        await UntilAsync("count(time() - election_job_last_success_seconds < 3) == 2 and count(up == 1) == 2");
        await UntilAsync("absent(ALERTS)");
        Assert.False(await HasResultAsync("""count_over_time(ALERTS{alertstate="firing"}[1h])"""), "An alert fired.");
        Assert.False(await HasResultAsync("election_failovers_total > 0"), "A handover counted as a failover.");

        await File.WriteAllTextAsync(FailIf, string.Empty);
        await UntilAsync(Firing("ElectionJobIsOverdue"));
        File.Delete(FailIf);
        await UntilAsync("absent(ALERTS)");

        await redis.StopAsync();
        foreach (var alert in (string[])["ElectionStoreIsUnavailable", "ElectionJobIsOverdue", "ElectionHasNoLeader"])
            await UntilAsync(Firing(alert));

        async Task<Process> StartWorkerAsync(int port)
        {
            var configuration = new DirectoryInfo(AppContext.BaseDirectory).Name;
            var worker = Start(
                "dotnet",
                Path.Combine(AppContext.BaseDirectory, "..", "..", "AlertNode", configuration, "AlertNode.dll"),
                $"--urls=http://127.0.0.1:{port}",
                $"--Redis={redis.ConnectionString}",
                $"--FailIf={FailIf}",
                "--Logging:LogLevel:Default=Warning",
                "--AspireElection:Jobs:report:GracePeriod=15s");
            await UntilAsync($$"""election_job_last_success_seconds{instance="127.0.0.1:{{port}}"}""");
            return worker;
        }
    }

    private static string Firing(string alert) => $$"""ALERTS{alertname="{{alert}}",alertstate="firing"}""";

    private static string Prometheus => Programs.Require("prometheus", () => ServerExecutable.Find("prometheus")).Path;

    private async Task StartPrometheusAsync(int[] targets)
    {
        var file = Path.Combine(_folder.FullName, "prometheus.yml");
        await File.WriteAllTextAsync(file, $$"""
            global: { scrape_interval: 2s, evaluation_interval: 1s }
            rule_files: ["{{Path.Combine(Rules, "alerts.yml")}}"]
            scrape_configs:
              - job_name: workers
                static_configs: [{ targets: [{{string.Join(", ", targets.Select(port => $"'127.0.0.1:{port}'"))}}] }]
            """);
        Start(
            Prometheus,
            $"--config.file={file}",
            $"--storage.tsdb.path={Path.Combine(_folder.FullName, "data")}",
            $"--web.listen-address=127.0.0.1:{_port}");
    }

    private Process Start(string program, params string[] arguments)
    {
        var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        _processes.Add(process);
        process.OutputDataReceived += (_, line) => _output.Add(line.Data);
        process.ErrorDataReceived += (_, line) => _output.Add(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    private Task UntilAsync(string query) => Wait.UntilAsync(
        async () =>
        {
            try
            {
                return await HasResultAsync(query);
            }
            catch (HttpRequestException)
            {
                // Prometheus is still starting.
                return false;
            }
        },
        query,
        _output.ToString,
        WaitTimeout);

    private async Task<bool> HasResultAsync(string query)
    {
        using var response = JsonDocument.Parse(await _http.GetStringAsync(
            new Uri($"http://127.0.0.1:{_port}/api/v1/query?query={Uri.EscapeDataString(query)}")));
        return response.RootElement.GetProperty("data").GetProperty("result").GetArrayLength() > 0;
    }
}
