using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Serialization;
using AspireElection.Faults;
using AspireElection.Faults.Harness;

namespace AspireElection.Workers;

/// <summary>
/// Runs workers of an earlier release and of the current one side by side on one store, as in a rolling update or its
/// rollback.
/// </summary>
/// <param name="toNew">
/// Whether the new version replaces the old one. In both directions, leadership passes from each version to the other.
/// </param>
public abstract class RollingUpdateTests(bool toNew) : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly WorkerProcesses _started = [];
    private readonly Dictionary<string, WorkerProcess> _running = [];
    private readonly Dictionary<WorkerProcess, TimeSpan> _killedAt = [];
    private Ground? _ground;

    public static TheoryData<string> LatestStores => [.. Fault.Everywhere];

    public static TheoryData<string> FirstStores => [.. Fault.Everywhere.Except(["kubernetes"])];

    [Theory, MemberData(nameof(LatestStores))]
    public Task A_rolling_update_with_the_latest_release_never_has_two_leaders(string store) => UpdateAsync(EarlierRelease.Latest, store);

    [Theory, MemberData(nameof(FirstStores)), FullTier]
    public Task A_rolling_update_with_the_first_release_never_has_two_leaders(string store) => UpdateAsync(EarlierRelease.First, store);

    private async Task UpdateAsync(string commit, string store)
    {
        var (old, current) = (await EarlierRelease.WorkerAsync(commit), Path.Combine(AppContext.BaseDirectory, "Workers.dll"));
        var (going, coming) = toNew ? (old, current) : (current, old);
        await (_ground = Ground.Of(store)).StartAsync();
        string[] nodes = ["n1", "n2", "n3"];
        await Task.WhenAll(nodes.Select(node => StartAsync(node, going)));
        var leader = await AgreedLeaderAsync();
        var runs = await RunsAboveAsync(0);

        // The first worker of the incoming version has a higher priority, so leadership is handed over to it.
        var first = nodes.First(node => node != leader);
        await StopAsync(first);
        await StartAsync(first, coming, priority: 1);
        await AgreedLeaderAsync(first);
        runs = await RunsAboveAsync(runs);

        // Killing that worker fails leadership back over to the outgoing version.
        await KillAsync(first);
        leader = await AgreedLeaderAsync();
        runs = await RunsAboveAsync(runs);

        await StartAsync(first, coming);
        await AgreedLeaderAsync();
        var second = nodes.Single(node => node != first && node != leader);
        await StopAsync(second);
        await StartAsync(second, coming);
        await AgreedLeaderAsync();
        await StopAsync(leader);
        await AgreedLeaderAsync();
        await RunsAboveAsync(runs);

        var reigns = _started.SelectMany(ReignsOf).OrderBy(reign => reign.Term).ToList();
        Assert.True(reigns.Count >= 4, _started.Printed());
        foreach (var (one, next) in reigns.Zip(reigns.Skip(1)))
            Assert.True(next.Term > one.Term && next.Begin >= one.End, $"Term {next.Term} started before term {one.Term} had ended.\n{_started.Printed()}");
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _started.DisposeAsync();
        if (_ground is not null)
            await _ground.DisposeAsync();
        _http.Dispose();
    }

    private Task StartAsync(string node, string worker, int priority = 0)
    {
        var flags = $"--store {_ground!.Store} --lock-name {Ground.Election} --node-id {node} --priority {priority} --lease-duration 3s {_ground.Flags}";
        _running[node] = _started.Own(new WorkerProcess(new ProcessStartInfo("dotnet", $"\"{worker}\" {flags}"), _ground.Variables(_ground.Server?.Port ?? 0)));
        return _running[node].ListensAsync();
    }

    private async Task StopAsync(string node)
    {
        _running.Remove(node, out var worker);
        worker!.Stop();
        Assert.Equal(0, await worker.EndAsync());
    }

    private async Task KillAsync(string node)
    {
        _running.Remove(node, out var worker);
        _killedAt[worker!] = RunClock.Now;
        Signal.Send(worker!.Id, Signal.Kill);
        await worker.EndAsync();
    }

    /// <summary>Waits until there is one leader, all workers agree on it, and every worker lists all members.</summary>
    private async Task<string> AgreedLeaderAsync(string? wanted = null)
    {
        View[] views = [];
        await UntilAsync($"all workers follow {wanted ?? "the same leader"}", async () =>
        {
            views = await AskAllAsync<View>("election");
            return views.Where(view => view.IsLeader).ToList() is [var leader]
                && leader.NodeId == (wanted ?? leader.NodeId)
                && views.All(view => view.Term == leader.Term && view.Leader?.NodeId == leader.NodeId)
                && views.All(view => views.All(other => view.Members.Contains(new Listed(other.NodeId, other.InstanceId))));
        });
        return views.Single(view => view.IsLeader).NodeId;
    }

    /// <summary>
    /// Waits until a job's run count increases. Each version must read the job state that the other persisted and
    /// continue its count.
    /// </summary>
    private async Task<long> RunsAboveAsync(long before)
    {
        var runs = 0L;
        await UntilAsync($"a job has run more than {before} times", async () =>
        {
            runs = (await AskAllAsync<Job>("jobs")).Where(job => job.Name == "alerts").Select(job => job.Runs).DefaultIfEmpty(before).Min();
            Assert.True(runs >= before, $"The run count decreased from {before} to {runs}.");
            return runs > before;
        });
        return runs;
    }

    /// <summary>
    /// Queries a route on all running workers. Returns an empty array if any of them cannot reach the store.
    /// </summary>
    private async Task<T[]> AskAllAsync<T>(string route)
    {
        try
        {
            return [.. (await Task.WhenAll(_running.Values.Select(w => _http.GetFromJsonAsync<T[]>($"{w.Address}/{route}")))).SelectMany(all => all!)];
        }
        catch (HttpRequestException refused) when (refused.StatusCode is HttpStatusCode.ServiceUnavailable)
        {
            return [];
        }
    }

    private Task UntilAsync(string what, Func<Task<bool>> holds) => Wait.UntilAsync(holds, what, _started.Printed, Limit);

    private IEnumerable<(long Term, TimeSpan Begin, TimeSpan End)> ReignsOf(WorkerProcess worker)
    {
        var events = worker.Output.Select(EventLine.Parse).OfType<EventLine>().ToLookup(line => line.What);
        var ends = events[EventLine.Lost].ToDictionary(lost => lost.Term, lost => lost.At);
        var last = _killedAt.GetValueOrDefault(worker, TimeSpan.MaxValue);
        return events[EventLine.Became].Select(began => (began.Term, began.At, ends.GetValueOrDefault(began.Term, last)));
    }

    private sealed record View(string NodeId, string InstanceId, bool IsLeader, long Term, Listed? Leader, Listed[] Members);

    private sealed record Listed(string NodeId, string? InstanceId);

    private sealed record Job([property: JsonPropertyName("job")] string Name, long Runs);
}

public sealed class ForwardRollingUpdateTests() : RollingUpdateTests(toNew: true);

[FullTier]
public sealed class BackwardRollingUpdateTests() : RollingUpdateTests(toNew: false);
