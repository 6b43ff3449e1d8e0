using System.Diagnostics;
using System.Net;
using System.Text.Json.Serialization;
using AspireElection.Tests.Faults;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Upgrades;

/// <summary>
/// Runs workers of the previous release and of the current build side by side on one store, as in a rolling update or
/// its rollback. In both directions, leadership passes from each version to the other.
/// </summary>
[Collection(SdkCommands.Name)]
public sealed class RollingUpdateTests : IAsyncLifetime
{
    private const string AdminToken = "a-token-for-this-test-only";
    private const string PausedJob = "stale-members";

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly WorkerProcesses _started = [];
    private readonly Dictionary<string, WorkerProcess> _running = [];
    private readonly Dictionary<WorkerProcess, TimeSpan> _killedAt = [];
    private Testbed? _environment;

    public static TheoryData<string> Stores => [.. Fault.WorkerStores];

    [Theory, MemberData(nameof(Stores))]
    public Task There_are_never_two_leaders_in_a_rolling_update(string store) => UpdateAsync(store, isUpgrade: true);

    [Theory, MemberData(nameof(Stores))]
    public Task There_are_never_two_leaders_in_a_rollback(string store) => UpdateAsync(store, isUpgrade: false);

    private async Task UpdateAsync(string store, bool isUpgrade)
    {
        var old = await PreviousRelease.WorkerAsync();
        var current = Path.Combine(AppContext.BaseDirectory, "Workers.dll");
        var (outgoing, incoming) = isUpgrade ? (old, current) : (current, old);
        await (_environment = Testbed.Create(store)).StartAsync();
        string[] nodes = ["n1", "n2", "n3"];
        await Task.WhenAll(nodes.Select(node => StartAsync(node, outgoing)));
        var leader = await WaitForAgreedLeaderAsync();
        var runs = await WaitForMoreRunsAsync(0);

        // The first worker of the incoming version has a higher priority, so leadership is handed over to it.
        var first = nodes.First(node => node != leader);
        await StopAsync(first);
        await StartAsync(first, incoming, priority: 1);
        await WaitForAgreedLeaderAsync(first);
        runs = await WaitForMoreRunsAsync(runs);

        // The outgoing version must not lose a pause while it leads.
        await PauseJobAsync(first);

        // Killing the incoming version's only worker causes a failover back to the outgoing version.
        await KillAsync(first);
        leader = await WaitForAgreedLeaderAsync();
        runs = await WaitForMoreRunsAsync(runs);

        await StartAsync(first, incoming);
        await WaitForAgreedLeaderAsync();
        var second = nodes.Single(node => node != first && node != leader);
        await StopAsync(second);
        await StartAsync(second, incoming);
        await WaitForAgreedLeaderAsync();
        await StopAsync(leader);
        await WaitForAgreedLeaderAsync();
        await WaitForMoreRunsAsync(runs);
        await UntilAsync("the job is still paused", async () =>
            (await QueryAllAsync<Job>("jobs")).Count(job => job is { Name: PausedJob, State: "paused" }) == 2);

        var periods = _started.SelectMany(GetLeadershipPeriods).OrderBy(period => period.Term).ToList();
        Assert.True(periods.Count >= 4, _started.GetOutput());
        foreach (var (one, next) in periods.Zip(periods.Skip(1)))
            Assert.True(
                next.Term > one.Term && next.Begin >= one.End,
                $"Term {next.Term} started before term {one.Term} had ended.\n{_started.GetOutput()}");
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _started.DisposeAsync();
        if (_environment is not null)
            await _environment.DisposeAsync();
        _http.Dispose();
    }

    private Task StartAsync(string node, string worker, int priority = 0)
    {
        var flags =
            $"--store {_environment!.Store} --lock-name {Testbed.Election} --node-id {node} --priority {priority} " +
            $"--lease-duration 3s {_environment.Flags}";
        _running[node] = _started.Track(new WorkerProcess(
            new ProcessStartInfo("dotnet", $"\"{worker}\" {flags}"),
            [.. _environment.Variables(_environment.Server?.Port ?? 0), $"ELECTION_ADMIN_TOKEN={AdminToken}"]));
        return _running[node].WaitUntilListeningAsync();
    }

    private Task PauseJobAsync(string node) => UntilAsync("the pause is stored", async () =>
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Post, $"{_running[node].Address}/election/{Testbed.Election}/jobs/{PausedJob}/pause");
        request.Headers.Authorization = new("Bearer", AdminToken);
        using var response = await _http.SendAsync(request);
        return response.StatusCode == HttpStatusCode.Accepted;
    });

    private async Task StopAsync(string node)
    {
        _running.Remove(node, out var worker);
        worker!.Stop();
        Assert.Equal(0, await worker.WaitForExitAsync());
    }

    private async Task KillAsync(string node)
    {
        _running.Remove(node, out var worker);
        _killedAt[worker!] = RunClock.Now;
        Signal.Send(worker!.Id, Signal.Kill);
        await worker.WaitForExitAsync();
    }

    /// <summary>Waits until there is one leader, all workers agree on it, and every worker lists all members.</summary>
    private async Task<string> WaitForAgreedLeaderAsync(string? expected = null)
    {
        ElectionView[] views = [];
        await UntilAsync($"all workers follow {expected ?? "the same leader"}", async () =>
        {
            views = await QueryAllAsync<ElectionView>("election");
            return views.Where(view => view.IsLeader).ToList() is [var leader]
                && leader.NodeId == (expected ?? leader.NodeId)
                && views.All(view => view.Term == leader.Term && view.Leader?.NodeId == leader.NodeId)
                && views.All(view =>
                    views.All(other => view.Members.Contains(new NodeReference(other.NodeId, other.InstanceId))));
        });
        return views.Single(view => view.IsLeader).NodeId;
    }

    /// <summary>
    /// Waits until a job's run count increases. Each version must read the job state that the other persisted and
    /// continue its count.
    /// </summary>
    private async Task<long> WaitForMoreRunsAsync(long before)
    {
        var runs = 0L;
        await UntilAsync($"a job has run more than {before} times", async () =>
        {
            runs = (await QueryAllAsync<Job>("jobs"))
                .Where(job => job.Name == "alerts")
                .Select(job => job.Runs)
                .DefaultIfEmpty(before)
                .Min();
            Assert.True(runs >= before, $"The run count decreased from {before} to {runs}.");
            return runs > before;
        });
        return runs;
    }

    /// <summary>
    /// Queries a route on all running workers. Returns an empty array if any of them cannot reach the store.
    /// </summary>
    private async Task<T[]> QueryAllAsync<T>(string route)
    {
        try
        {
            return
            [
                .. (await Task.WhenAll(
                    _running.Values.Select(w => _http.GetFromJsonAsync<T[]>($"{w.Address}/{route}"))))
                    .SelectMany(all => all!),
            ];
        }
        catch (HttpRequestException exception) when (exception.StatusCode is HttpStatusCode.ServiceUnavailable)
        {
            return [];
        }
    }

    private Task UntilAsync(string description, Func<Task<bool>> condition) =>
        Wait.UntilAsync(condition, description, _started.GetOutput, WaitTimeout);

    private IEnumerable<(long Term, TimeSpan Begin, TimeSpan End)> GetLeadershipPeriods(WorkerProcess worker)
    {
        var events = worker.Output.Select(EventLine.Parse).OfType<EventLine>().ToLookup(line => line.Kind);
        var ends = events[EventLine.Lost].ToDictionary(lost => lost.Term, lost => lost.At);
        var last = _killedAt.GetValueOrDefault(worker, TimeSpan.MaxValue);
        return events[EventLine.BecameLeader]
            .Select(became => (became.Term, became.At, ends.GetValueOrDefault(became.Term, last)));
    }

    private sealed record ElectionView(
        string NodeId, string InstanceId, bool IsLeader, long Term, NodeReference? Leader, NodeReference[] Members);

    private sealed record NodeReference(string NodeId, string? InstanceId);

    private sealed record Job([property: JsonPropertyName("job")] string Name, long Runs, string State);
}
