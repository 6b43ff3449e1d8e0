using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using AspireElection.FaultNodes;
using AspireElection.Jobs;

namespace AspireElection.Faults.Harness;

/// <summary>A set of real node processes, their store, and the recording of their behavior.</summary>
internal sealed class Cluster : IAsyncDisposable
{
    /// <summary>
    /// How much a process may grow after its first measurement. On PostgreSQL, 29 additional handles were seen within a
    /// minute of faults; it is not known whether the pool or a leak holds them.
    /// </summary>
    private static readonly ProcessSize MostGrowth = new(Megabytes: 60, Threads: 20, Handles: 60);

    private static readonly TimeSpan SettleLimit = TimeSpan.FromSeconds(60);

    private readonly List<Node> _nodes = [];
    private readonly string[] _variables;
    private readonly Dictionary<string, ProcessSize> _sizes = [];
    private RegisterReader? _register;

    private Cluster(Ground ground, TimeSpan lease, string[] variables)
    {
        Ground = ground;
        Lease = lease;
        _variables = variables;
    }

    public Ground Ground { get; }

    public TimeSpan Lease { get; }

    public Recording Recording { get; } = new();

    public IReadOnlyList<Node> Nodes => _nodes;

    /// <summary>The node that reports being the leader, or null unless there is exactly one.</summary>
    public Node? Leader => _nodes.Where(n => n.Leads).ToList() is [var leader] ? leader : null;

    public IEnumerable<Node> Followers => _nodes.Where(n => n.Runs && !n.Leads);

    /// <summary>Starts the nodes n1, n2, … on a dedicated testbed and waits for a leader.</summary>
    /// <param name="store">The name of the store, as <see cref="Ground.Of"/> accepts it.</param>
    /// <param name="lease">The lease duration of the election.</param>
    /// <param name="nodes">The number of nodes.</param>
    /// <param name="sameId">Whether all nodes use the same node ID, as with a copied configuration.</param>
    /// <param name="variables">Additional environment variables for every node.</param>
    public static async Task<Cluster> StartAsync(
        string store, TimeSpan lease, int nodes = 3, bool sameId = false, params string[] variables)
    {
        Lateness.Begin();
        var ground = Ground.Of(store, nodes);
        var cluster = new Cluster(ground, lease, variables);
        try
        {
            await ground.StartAsync();
            cluster._register = new RegisterReader(ground, cluster.Recording);
            for (var i = 1; i <= nodes; i++)
                cluster.Add(sameId ? "twin" : $"n{i}", $"n{i}");
            await Task.WhenAll(cluster._nodes.Select(n => n.StartAsync()));
            await cluster.SettledAsync();
            // Let the run-once job finish before any fault: if a leader is killed between the job's effect and its
            // record, repeating the job is correct.
            if (!variables.Any(v => v.StartsWith(Variables.Migrations, StringComparison.Ordinal)))
                await cluster.OnceDoneAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until exactly one node leads and all running, unfrozen nodes agree on its term.</summary>
    public async Task<Node> SettledAsync(TimeSpan? within = null)
    {
        Node? leader = null;
        await RunClock.UntilAsync(() => (leader = Agreed()) is not null, within ?? SettleLimit, () => "all nodes to agree on one leader: " + Text());
        return leader!;
    }

    /// <summary>Waits until a node is known to lead at or after the given time, and measures the recovery.</summary>
    /// <param name="fault">The name of the fault, for the failure message.</param>
    /// <param name="since">The start of the measurement.</param>
    /// <param name="within">The recovery bound.</param>
    /// <param name="exceptTerm">A term that does not count as a recovery.</param>
    /// <param name="oldTerm">A term that counts only if it outlasts the rest of its trust window.</param>
    /// <returns>The leadership, the recovery time, and a message if the bound was exceeded (otherwise null).</returns>
    public async Task<(Reign Reign, TimeSpan After, string? Late)> LedAgainAsync(
        string fault, TimeSpan since, TimeSpan within, long exceptTerm = 0, long oldTerm = 0)
    {
        Reign? next = null;
        // Wait longer than the bound, so that a slow recovery is measured instead of timing out.
        await RunClock.UntilAsync(
            () => (next = FirstAfter(since, exceptTerm, oldTerm)) is not null, within + SettleLimit, () => "a node to lead again: " + Text());
        var after = next!.Start > since ? next.Start - since : TimeSpan.Zero;
        var late = Lateness.Excused(since, next.Start);
        return (next, after, after - late <= within ? null : string.Create(
            CultureInfo.InvariantCulture,
            $"{fault}: recovered after {after.TotalMilliseconds:0} ms; the bound is {within.TotalMilliseconds:0} ms, plus {late.TotalMilliseconds:0} ms for measured scheduling delay"));
    }

    /// <summary>
    /// Restarts killed nodes, resumes frozen ones, heals all connections and waits until the nodes agree on a leader.
    /// </summary>
    public async Task<Node> RestoreAsync()
    {
        foreach (var node in _nodes)
        {
            node.ProxyOrNone?.Heal();
            if (node.Runs && node.Process.IsFrozen)
                node.Process.Continue();
        }

        // A node that hands over stops leading long before its process exits.
        foreach (var node in _nodes.Where(n => n.Runs && n.Process.IsToEnd))
            await node.Process.EndAsync();
        await Task.WhenAll(_nodes.Where(n => !n.Runs).Select(n => n.StartAsync()));
        return await SettledAsync();
    }

    /// <summary>
    /// Checks that jobs are neither lost nor duplicated: they run on the leader in its term, and the run-once job ran
    /// exactly once.
    /// </summary>
    public async Task CheckJobsAsync(bool wiped = false)
    {
        string? found = "the jobs were not checked";
        for (var end = RunClock.Now + SettleLimit; found is not null && RunClock.Now < end; await Task.Delay(20))
            found = await JobsAsync(await SettledAsync()) ?? (wiped ? null : await OnceAsync()) ?? Left();
        if (found is not null)
            Recording.Found(RunClock.Now, found);
    }

    /// <summary>
    /// Records the resource usage of each process that has no baseline yet. Call it while no fault is active.
    /// </summary>
    public void Weigh()
    {
        foreach (var process in _nodes.Where(n => n.Runs).Select(n => n.Process))
        {
            if (process.Size is { } size)
                _sizes.TryAdd(process.Name, size);
        }
    }

    /// <summary>Returns the baseline and current resource usage of each running process.</summary>
    public IReadOnlyList<(string Process, ProcessSize Before, ProcessSize Now)> Growth() =>
    [
        .. _nodes.Where(n => n.Runs && _sizes.ContainsKey(n.Process.Name) && n.Process.Size is not null)
            .Select(n => (n.Process.Name, _sizes[n.Process.Name], n.Process.Size!)),
    ];

    public void CheckGrowth()
    {
        foreach (var (process, before, now) in Growth())
        {
            if (now.Megabytes - before.Megabytes > MostGrowth.Megabytes || now.Threads - before.Threads > MostGrowth.Threads ||
                now.Handles - before.Handles > MostGrowth.Handles)
            {
                Recording.Found(RunClock.Now, $"{process} grew from {before} to {now}");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_register is not null)
            await _register.DisposeAsync();
        foreach (var node in _nodes)
            await node.DisposeAsync();
        await Ground.DisposeAsync();
    }

    /// <summary>Describes the state of each node, for failure messages.</summary>
    public string Text() => string.Join("; ", _nodes.Select(n =>
        $"{n.Label}: {(n.Runs ? n.Process.IsFrozen ? "frozen" : n.Process.Last?.ToString() ?? "no response" : "not running")}"));

    private void Add(string nodeId, string label)
    {
        var proxy = Ground.Server is { } server ? new TcpProxy(server.Port) : null;
        _nodes.Add(new Node(nodeId, label, proxy, StartOf, Recording));
    }

    private (ProcessStartInfo Info, string[] Variables) StartOf(Node node)
    {
        var program = Path.Combine(AppContext.BaseDirectory, "FaultNode.dll");
        var flags = $"--store {Ground.Store} --lock-name {Ground.Election} --node-id {node.NodeId} --status-line false " +
            $"--lease-duration {Lease.TotalMilliseconds}ms {Ground.Flags}";
        return (
            Privileges.Start($"\"{program}\" {flags}"),
            [.. Ground.Variables(node.ProxyOrNone?.Port ?? 0), $"ELECTION_ADMIN_TOKEN={Node.AdminToken}", $"{Variables.Owner}={Environment.ProcessId}", .. _variables]);
    }

    private Node? Agreed()
    {
        var answers = _nodes.Where(n => n.Runs && !n.Process.IsFrozen).Select(n => (Node: n, Status: n.Process.Last)).ToList();
        if (answers.Count == 0 || answers.Any(a => a.Status is null) || answers.Count(a => a.Status!.IsLeader) != 1)
            return null;
        var leader = answers.Single(a => a.Status!.IsLeader);
        return answers.All(a => a.Status!.LeaderTerm == leader.Status!.Term) ? leader.Node : null;
    }

    private Reign? FirstAfter(TimeSpan since, long exceptTerm, long oldTerm) => Recording.Reigns
        .Where(r => r.LastSure >= (r.Term == oldTerm ? since + Lease : since) && r.Term != exceptTerm)
        .MinBy(r => r.Start);

    /// <summary>
    /// Waits until the leader's job is running in the given term, because there is nothing to drain before that.
    /// Returns false if the term ends first.
    /// </summary>
    public async Task<bool> JobRunsAsync(Node leader, long term)
    {
        var reign = Recording.Reigns.Single(r => r.Term == term);
        await RunClock.UntilAsync(
            () => reign.Ended is not null || Recording.RunningJobs.Contains((leader.Process.Name, term)),
            SettleLimit,
            () => $"the job to run on {leader.Label} in term {term}: {Text()}");
        return reign.Ended is null;
    }

    /// <summary>
    /// Describes a job that is running on a node other than the leader, or returns null if there is none.
    /// </summary>
    private string? Left() => Leader is { } leader && Recording.RunningJobs.FirstOrDefault(r => r.Process != leader.Process.Name) is { Process: { } other } run
        ? $"the job still runs on {other} in term {run.Term}, but {leader.Process.Name} leads"
        : null;

    /// <summary>Returns the event lines that each node has printed since the given time.</summary>
    public string SaidSince(TimeSpan from) => string.Join('\n', _nodes.Where(n => n.Runs).Select(n => n.Process.SaidSince(from)));

    /// <summary>Waits until the run-once job has taken effect and is recorded as done.</summary>
    private async Task OnceDoneAsync()
    {
        for (var end = RunClock.Now + SettleLimit; await OnceAsync(isNoted: true) is { } missing; await Task.Delay(20))
        {
            if (RunClock.Now > end)
                throw new TimeoutException(missing);
        }
    }

    /// <summary>Returns null if the run-once job took effect exactly once, or a description of the problem.</summary>
    private async Task<string?> OnceAsync(bool isNoted = false)
    {
        try
        {
            await using var store = await Ground.OpenStoreAsync();
            var key = JobState.KeyPrefix + new OnceJob().Name;
            if (isNoted && !((await store.ReadAsync(Ground.Election, key, CancellationToken.None)).TryGetValue(key, out var note) && JobState.FromJson(note)?.DoneVersion is not null))
                return "the run-once job is not recorded as done";
            var effects = await store.ReadLogAsync(Ground.Election, OnceJob.Log, CancellationToken.None);
            return effects.Count == 1 ? null : $"the run-once job took effect {effects.Count} times";
        }
        catch (StoreUnavailableException exception)
        {
            // The test's own client has not reconnected yet.
            return exception.Message;
        }
    }

    /// <summary>
    /// Returns null if the leader reports the expected state for each job, or a description of the problem.
    /// </summary>
    private async Task<string?> JobsAsync(Node leader)
    {
        try
        {
            using var jobs = JsonDocument.Parse(await leader.Process.GetAsync("/jobs"));
            foreach (var job in jobs.RootElement.EnumerateArray())
            {
                var (name, state, term, runs) = (
                    job.GetProperty("job").GetString(), job.GetProperty("state").GetString()!,
                    job.GetProperty("lastTerm").GetInt64(), job.GetProperty("runs").GetInt64());
                if (name == "writing" && (state != "running" || term != leader.Process.Last?.Term))
                    return $"the job 'writing' is '{state}' in term {term} while term {leader.Process.Last?.Term} leads";
                if (name == "once" && state != "done")
                    return $"the job 'once' is '{state}' after {runs} runs";
                if (name == "migrations" && Ground.HasMigrations && state != "done")
                    return $"the migrations are '{state}': {job}";
            }

            return null;
        }
        catch (HttpRequestException)
        {
            return "no response from /jobs";
        }
    }
}
