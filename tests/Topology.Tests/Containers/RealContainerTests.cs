using AspireElection.Tests.AppHost;

namespace AspireElection.Tests.Containers;

/// <summary>Runs the AppHost and <c>deploy/compose.yaml</c> on a real container engine.</summary>
[Suite(TestSuite.Topology)]
public sealed class RealContainerTests : IDisposable
{
    private const string SeededProduct = "Ballot box";

    private static readonly Dictionary<string, string> s_workers = new()
    {
        ["worker-1"] = "http://127.0.0.1:8081",
        ["worker-2"] = "http://127.0.0.1:8082",
        ["worker-3"] = "http://127.0.0.1:8083",
    };

    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(20) };

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task The_AppHost_warms_the_cache_with_its_servers_in_containers()
    {
        AppHostProcess.SkipUnlessLinux();
        var engine = await WorkingEngine.RequireAsync(needsCompose: false);
        using var host = new AppHostProcess(
            new Dictionary<string, string> { [WorkingEngine.Variable] = engine }, "--servers", "containers");
        try
        {
            await WaitForWarmCacheAsync(await host.AddressAsync("worker"), SeededProduct);
            Assert.Contains($"redis: runs in a container, because {engine} is available", host.Lines);
            Assert.Contains($"postgres: runs in a container, because {engine} is available", host.Lines);
        }
        finally
        {
            // Killing Aspire's processes would leave its containers running.
            host.Send(Signal.Terminate);
            await Wait.UntilTrueAsync("all processes exit", Wait.Startup, () =>
                host.Processes is { Count: > 0 } remaining ? LinuxProcess.Describe(remaining) : null);
        }
    }

    [Fact]
    public async Task Compose_serves_current_products_after_each_fault_of_the_leader_or_a_server()
    {
        await using var compose = new ComposeDeployment(await WorkingEngine.RequireAsync(needsCompose: true));
        await compose.UpAsync();
        var term = await WaitForLeaderAsync("worker-1", afterTerm: 0);
        foreach (var address in s_workers.Values)
            await WaitForWarmCacheAsync(address, SeededProduct);

        foreach (var (fault, recovery) in new[] { ("stop", "start"), ("kill", "start"), ("pause", "unpause") })
        {
            await compose.ControlAsync(fault, "worker-1");
            try
            {
                term = await WaitForLeaderAsync("worker-2", term);
                await WaitForWarmCacheAsync(s_workers["worker-3"], SeededProduct, term);
            }
            finally
            {
                // Podman cannot stop a paused container, so a failed test would leave it behind.
                await compose.ControlAsync(recovery, "worker-1");
            }

            term = await WaitForLeaderAsync("worker-1", term);
        }

        foreach (var server in new[] { "aspire", "redis", "postgres" })
        {
            await compose.ControlAsync("restart", server);
            if (server == "postgres") term = await WaitForLeaderAsync("worker-1", term);

            // A worker serves its copy from memory, so only a new row proves that it uses the servers again.
            var product = $"Added after the restart of {server}";
            await compose.RunAsync(
                "exec", "-T", "postgres", "psql", "--username=postgres",
                $"--command=INSERT INTO products (name, price_cents) VALUES ('{product}', 100)");
            foreach (var address in s_workers.Values)
                await WaitForWarmCacheAsync(address, product, term);
        }

        var printed = await WaitForTextAsync("dashboard-admin: ", () => compose.RunAsync("logs", "dashboard"));
        var link = printed.Split("dashboard-admin: ")[^1].Split('\n')[0].Trim().Replace("localhost", "127.0.0.1");
        await WaitForTextAsync("worker-1", () => _http.GetStringAsync(link));
        await WaitForTextAsync("http://localhost:18888/login?t=", () => compose.RunAsync("logs", "aspire"));
        var logs = await compose.RunAsync("logs");
        Assert.Contains("reason=stopped", logs, StringComparison.Ordinal);
        Assert.DoesNotContain("libgssapi", logs, StringComparison.Ordinal);
    }

    /// <summary>Waits until the worker leads in a newer term, and returns that term.</summary>
    private async Task<long> WaitForLeaderAsync(string worker, long afterTerm)
    {
        var leader = await Wait.UntilAsync($"{worker} leads after term {afterTerm}", Wait.Startup, async () =>
        {
            var elections = await _http.GetFromJsonAsync<ElectionView[]>($"{s_workers[worker]}/election");
            var view = elections![0];
            return (view.IsLeader && view.Term > afterTerm ? view : null, view.ToString());
        });
        Assert.Equal("postgres", leader.Store);
        return leader.Term;
    }

    /// <summary>Waits for a product that a leader has cached. The term is 0 if the worker loaded it itself.</summary>
    private Task<ProductsView> WaitForWarmCacheAsync(string address, string product, long minTerm = 1) =>
        Wait.UntilAsync($"{address} serves '{product}' from term {minTerm} or later", Wait.Startup, async () =>
        {
            var view = await _http.GetFromJsonAsync<ProductsView>(new Uri(new Uri(address), "/products"));
            var names = view!.Products.Select(p => p.Name).ToList();
            var isWarm = view.Term >= minTerm && names.Contains(product);
            return (isWarm ? view : null, $"term {view.Term}: {string.Join(", ", names)}");
        });

    private static Task<string> WaitForTextAsync(string expected, Func<Task<string>> read) =>
        Wait.UntilAsync($"the text '{expected}'", Wait.Startup, async () =>
        {
            var text = await read();
            return (text.Contains(expected, StringComparison.Ordinal) ? text : null, text);
        });
}
