using System.Text.Json;
using AspireElection.Tests.AppHost;

namespace AspireElection.Tests.Diagnostics;

/// <summary>
/// Queries the real Aspire dashboard for the workers' telemetry. Browser.Tests checks that telemetry in a browser.
/// </summary>
[Suite(TestSuite.Topology)]
public sealed class DashboardTelemetryTests
{
    [Fact]
    public async Task The_Aspire_dashboard_has_logs_traces_and_metrics_of_every_worker()
    {
        var environment = new Dictionary<string, string>
        {
            ["ASPIRE_DASHBOARD_UNSECURED_ALLOW_ANONYMOUS"] = "true",
            ["ASPIRE_DASHBOARD_API_ENABLED"] = "true",
        };
        using var host = new AppHostProcess(environment, "--store", "redis");
        using var http = new HttpClient
        {
            BaseAddress = new Uri(await host.AddressAsync("aspire")),
            Timeout = TimeSpan.FromSeconds(5),
        };

        await VisitEachReplicaAsync(http, new Uri(await host.AddressAsync("worker")));

        await WaitForTelemetryAsync(
            http,
            "api/telemetry/resources",
            "three workers with logs, traces and metrics",
            resources =>
                resources.EnumerateArray()
                    .Count(r => r.GetProperty("displayName").GetString() is "worker-1" or "worker-2" or "worker-3"
                        && r.GetProperty("hasLogs").GetBoolean()
                        && r.GetProperty("hasTraces").GetBoolean()
                        && r.GetProperty("hasMetrics").GetBoolean()) == 3);
        await WaitForTelemetryAsync(http, "api/telemetry/traces", "a trace of the election", traces =>
            traces.GetRawText().Contains("\"AspireElection\"", StringComparison.Ordinal));
        await WaitForTelemetryAsync(http, "api/telemetry/logs", "a log record of the election", logs =>
            logs.GetRawText().Contains("AspireElection", StringComparison.Ordinal));
        host.Send(Signal.Terminate);
        await host.WaitForExitAsync(TimeSpan.FromSeconds(15));
    }

    /// <summary>Sends a request to each replica, because an idle follower produces few traces.</summary>
    private static Task<string> VisitEachReplicaAsync(HttpClient http, Uri worker) =>
        Wait.UntilAsync<string>("three members that respond", TimeSpan.FromSeconds(60), async () =>
        {
            var view = (await http.GetFromJsonAsync<ElectionView[]>(new Uri(worker, "/election")))![0];
            // A replica that waits for its migrations is already a member, but does not listen yet.
            var addresses = view.Workers.Select(member => member.Address).OfType<string>().ToList();
            foreach (var address in addresses)
                await http.GetStringAsync(new Uri(new Uri(address), "/"));

            return (addresses.Count == 3 ? "visited" : null, view.ToString());
        });

    private static Task<string> WaitForTelemetryAsync(
        HttpClient http, string path, string description, Func<JsonElement, bool> predicate) =>
        Wait.UntilAsync<string>(description, TimeSpan.FromSeconds(60), async () =>
        {
            var text = await http.GetStringAsync(new Uri(path, UriKind.Relative));
            using var json = JsonDocument.Parse(text);
            return (predicate(json.RootElement) ? text : null, text[..Math.Min(text.Length, 500)]);
        });
}
