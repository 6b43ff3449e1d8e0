using System.Text.Json;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Quorum;

/// <summary>
/// Worker processes with a separate TCP proxy for each ordered pair, so that the network can be partitioned.
/// </summary>
internal sealed class PartitionablePeers : IAsyncDisposable
{
    public const string Key = "the key of parted peers";

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);

    private readonly string _folder = Directory.CreateTempSubdirectory("quorum-peers-").FullName;
    private readonly Dictionary<string, int> _ports = [];
    private readonly Dictionary<(string From, string To), TcpProxy> _connections = [];
    private readonly Dictionary<string, WorkerProcess> _processes = [];
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(30) };
    private readonly string _flags;

    private PartitionablePeers(string flags) => _flags = flags;

    public IEnumerable<string> Ids => _ports.Keys;

    public static async Task<PartitionablePeers> StartAsync(int count, string flags = "--lease-duration 3s")
    {
        var peers = new PartitionablePeers(flags);
        foreach (var id in Enumerable.Range(0, count).Select(n => $"{(char)('a' + n)}"))
            peers._ports[id] = FreePorts.Next();
        foreach (var from in peers.Ids)
        {
            foreach (var to in peers.Ids.Where(to => to != from))
                peers._connections[(from, to)] = new TcpProxy(peers._ports[to]);
        }

        try
        {
            foreach (var id in peers.Ids)
                peers.Start(id);
            await peers.UntilAsync(
                async () => await peers.GetAgreedLeaderAsync(peers.Ids) is not null, "all agree on a leader");
            return peers;
        }
        catch
        {
            // The caller never receives the instance, so the processes must be stopped here.
            await peers.DisposeAsync();
            throw;
        }
    }

    public void Start(string id, string? key = null, string? extraFlags = null)
    {
        var list = string.Join(
            ',', Ids.Select(to => $"{to}=http://127.0.0.1:{(to == id ? _ports[to] : _connections[(id, to)].Port)}"));
        _processes[id] = new WorkerProcess(
            $"--store quorum --node-id {id} --peers {list} --data-dir \"{_folder}\" " +
            $"--status-line false {_flags} {extraFlags}",
            "DOTNET_ENVIRONMENT=Development",
            $"ELECTION_CLUSTER_KEY={key ?? Key}",
            $"ELECTION_ADMIN_TOKEN={Node.AdminToken}");
    }

    public WorkerProcess Process(string id) => _processes[id];

    /// <summary>Drops all traffic between the group and the other peers.</summary>
    public void Partition(IReadOnlyCollection<string> group)
    {
        foreach (var ((from, to), connection) in _connections)
        {
            if (group.Contains(from) != group.Contains(to))
                connection.BlackHole();
        }
    }

    public void Heal()
    {
        foreach (var connection in _connections.Values)
            connection.Heal();
    }

    /// <summary>Returns the leader if all the given peers agree on it; otherwise null.</summary>
    public async Task<(string Node, long Term)?> GetAgreedLeaderAsync(IEnumerable<string> ids)
    {
        var responses = new List<(string Id, ReportedStatus Response)>();
        foreach (var id in ids)
        {
            if (await GetStatusAsync(id) is not { } response)
                return null;
            responses.Add((id, response));
        }

        var leaders = responses.Where(a => a.Response.IsLeader).ToList();
        return leaders is [var leader] && responses.TrueForAll(a => a.Response.LeaderTerm == leader.Response.Term)
            ? (leader.Id, leader.Response.Term)
            : null;
    }

    public async Task<ReportedStatus?> GetStatusAsync(string id)
    {
        try
        {
            return ReportedStatus.Parse(
                await _http.GetByteArrayAsync(new Uri($"http://127.0.0.1:{_ports[id]}/election")));
        }
        catch (Exception exception) when (exception is HttpRequestException or TaskCanceledException)
        {
            // The worker is down, or still starting on a busy machine.
            return null;
        }
    }

    public async Task<(int Status, string Text)> GetAsync(string id, string path)
    {
        using var response = await _http.GetAsync(new Uri($"http://127.0.0.1:{_ports[id]}{path}"));
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async Task<(int Status, string Text)> PostAsync(string id, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri($"http://127.0.0.1:{_ports[id]}{path}"));
        request.Headers.Authorization = new("Bearer", Node.AdminToken);
        using var response = await _http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>
    /// Returns the cluster-wide run count of a job as reported by one node, or -1 if the node returns an error.
    /// </summary>
    public async Task<long> GetRunCountAsync(string id, string job)
    {
        var (status, text) = await GetAsync(id, "/jobs");
        if (status != 200)
            return -1;
        using var jobs = JsonDocument.Parse(text);
        return jobs.RootElement.EnumerateArray()
            .Single(j => j.GetProperty("job").GetString() == job)
            .GetProperty("runs")
            .GetInt64();
    }

    public async Task<(string Node, long Term)> WaitForLeaderAsync(IEnumerable<string> ids, long afterTerm = 0)
    {
        (string Node, long Term)? leader = null;
        var all = ids.ToList();
        await UntilAsync(async () => (leader = await GetAgreedLeaderAsync(all)) is { } found && found.Term > afterTerm,
            $"{string.Join(", ", all)} agree on a leader after term {afterTerm}");
        return leader!.Value;
    }

    public Task UntilAsync(Func<Task<bool>> condition, string description) => Wait.UntilAsync(
        condition,
        description,
        () =>
            string.Join(
                '\n',
                _processes.SelectMany(p =>
                    p.Value.Output.TakeLast(5).Concat(p.Value.Errors.TakeLast(5)).Select(l => $"{p.Key}: {l}"))),
        WaitTimeout);

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes.Values)
            await process.DisposeAsync();
        foreach (var connection in _connections.Values)
            await connection.DisposeAsync();
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
