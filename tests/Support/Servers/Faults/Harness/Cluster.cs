using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using AspireElection.FaultNodes;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>A set of real node processes, their store, and the recording of their behavior.</summary>
internal sealed class Cluster : IAsyncDisposable
{
    /// <summary>
    /// How much the resource usage of a node process may grow after its first measurement. On PostgreSQL, 29 additional
    /// handles were seen within a minute of faults; it is not known whether the connection pool or a leak holds them.
    /// </summary>
    private static readonly ProcessSize MaxGrowth = new(Megabytes: 60, Threads: 20, Handles: 60);

    private static readonly TimeSpan ConvergenceTimeout = TimeSpan.FromSeconds(60);

    private readonly List<Node> _nodes = [];
    private readonly string[] _variables;
    private readonly Dictionary<string, ProcessSize> _sizes = [];
    private readonly RunOnceCheck _runOnce;
    private RegisterReader? _register;

    private Cluster(Testbed testbed, TimeSpan leaseDuration, string[] variables)
    {
        Testbed = testbed;
        LeaseDuration = leaseDuration;
        _variables = variables;
        _runOnce = new RunOnceCheck(testbed);
    }

    public Testbed Testbed { get; }

    public TimeSpan LeaseDuration { get; }

    public Recording Recording { get; } = new();

    public IReadOnlyList<Node> Nodes => _nodes;

    /// <summary>The node that reports being the leader, or null unless there is exactly one.</summary>
    public Node? Leader => _nodes.Where(n => n.IsLeader).ToList() is [var leader] ? leader : null;

    public IEnumerable<Node> Followers => _nodes.Where(n => n.IsRunning && !n.IsLeader);

    /// <summary>Starts the nodes n1, n2, … on a dedicated testbed and waits for a leader.</summary>
    /// <param name="store">The name of the store, as <see cref="Testbed.Create"/> accepts it.</param>
    /// <param name="leaseDuration">The lease duration of the election.</param>
    /// <param name="nodes">The number of nodes.</param>
    /// <param name="sameId">Whether all nodes use the same node ID, as with a copied configuration.</param>
    /// <param name="variables">Additional environment variables for every node.</param>
    public static async Task<Cluster> StartAsync(
        string store, TimeSpan leaseDuration, int nodes = 3, bool sameId = false, params string[] variables)
    {
        var cluster = await LaunchAsync(store, leaseDuration, nodes, sameId, variables);
        try
        {
            await Task.WhenAll(cluster._nodes.Select(n => n.Process.WaitUntilListeningAsync()));
            await cluster.WaitForLeaderAsync();
            // Let the run-once job finish before any fault: if a leader is killed after the job takes effect but before
            // it is recorded as done, repeating the job is correct.
            await cluster.WaitForRunOnceJobAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the nodes' processes on a dedicated testbed, without waiting for their migrations.</summary>
    /// <inheritdoc cref="StartAsync" path="/param"/>
    public static async Task<Cluster> LaunchAsync(
        string store, TimeSpan leaseDuration, int nodes = 3, bool sameId = false, params string[] variables)
    {
        SchedulingDelay.Start();
        var testbed = Testbed.Create(store, nodes);
        var cluster = new Cluster(testbed, leaseDuration, variables);
        try
        {
            await testbed.StartAsync();
            cluster._register = new RegisterReader(testbed, cluster.Recording);
            for (var i = 1; i <= nodes; i++)
                cluster.Add(sameId ? "twin" : $"n{i}", $"n{i}");
            await Task.WhenAll(cluster._nodes.Select(n => n.LaunchAsync()));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until exactly one node leads and all running, unfrozen nodes agree on its term.</summary>
    public async Task<Node> WaitForLeaderAsync(TimeSpan? within = null)
    {
        Node? leader = null;
        await RunClock.UntilAsync(() => (leader = FindAgreedLeader()) is not null, within ?? ConvergenceTimeout, () =>
            "all nodes to agree on one leader: " + Describe());
        return leader!;
    }

    /// <summary>Waits until a node is known to lead at or after the given time, and measures the recovery.</summary>
    /// <param name="fault">The name of the fault, for the failure message.</param>
    /// <param name="since">The time from which the recovery is measured.</param>
    /// <param name="within">The maximum recovery time.</param>
    /// <param name="exceptTerm">A term that does not count as a recovery.</param>
    /// <param name="oldTerm">
    /// The term before the fault, which counts as a recovery only if it outlasts the rest of its trust window.
    /// </param>
    /// <returns>
    /// The leadership, the recovery time, and a message if the maximum was exceeded (otherwise null).
    /// </returns>
    public async Task<(LeadershipPeriod LeadershipPeriod, TimeSpan After, string? Late)> MeasureRecoveryAsync(
        string fault, TimeSpan since, TimeSpan within, long exceptTerm = 0, long oldTerm = 0)
    {
        LeadershipPeriod? next = null;
        // Wait longer than the maximum recovery time, so that a slow recovery is measured instead of timing out.
        await RunClock.UntilAsync(
            () => (next = FirstAfter(since, exceptTerm, oldTerm)) is not null,
            within + ConvergenceTimeout,
            () => "a node to lead again: " + Describe());
        var after = next!.Start > since ? next.Start - since : TimeSpan.Zero;
        var late = SchedulingDelay.Allowance(since, next.Start);
        return (next, after, after - late <= within ? null : string.Create(
            CultureInfo.InvariantCulture,
            $"{fault}: recovered after {after.TotalMilliseconds:0} ms; the bound is {within.TotalMilliseconds:0} ms, " +
            $"plus {late.TotalMilliseconds:0} ms for measured scheduling delay"));
    }

    /// <summary>
    /// Restarts killed nodes, resumes frozen ones, heals all connections and waits until the nodes agree on a leader.
    /// </summary>
    public async Task<Node> RestoreAsync()
    {
        foreach (var node in _nodes)
        {
            node.ProxyOrNull?.Heal();
            if (node.IsRunning && node.Process.IsFrozen)
                node.Process.Resume();
        }

        // A node that hands over stops leading long before its process exits.
        foreach (var node in _nodes.Where(n => n.IsRunning && n.Process.IsExitExpected))
            await node.Process.WaitForExitAsync();
        await Task.WhenAll(_nodes.Where(n => !n.IsRunning).Select(n => n.StartAsync()));
        return await WaitForLeaderAsync();
    }

    /// <summary>
    /// Checks that jobs are neither lost nor duplicated: they run on the leader in its term, and the run-once job is
    /// not repeated.
    /// </summary>
    public async Task CheckJobsAsync(bool wiped = false)
    {
        string? problem = "the jobs were not checked";
        for (var end = RunClock.Now + ConvergenceTimeout;
            problem is not null && RunClock.Now < end;
            await Task.Delay(20))
        {
            var leader = await WaitForLeaderAsync();
            problem = await FindUnfinishedMigrationAsync()
                ?? await CheckJobStatesAsync(leader)
                ?? await _runOnce.FindProblemAsync(wiped)
                ?? FindJobOnFollower();
        }

        if (problem is not null)
            Recording.AddViolation(RunClock.Now, problem);
    }

    /// <summary>Waits until each running process has finished its migrations.</summary>
    public Task WaitForMigrationsAsync() => Wait.UntilAsync(
        async () => await FindUnfinishedMigrationAsync() is null,
        "each running process has finished its migrations",
        Describe,
        ConvergenceTimeout);

    /// <summary>
    /// Waits until the leader has written to the register. A register that accepts no write would pass every check.
    /// </summary>
    public Task WaitForRegisterWriteAsync() => RunClock.UntilAsync(
        () => Leader?.Process.LastStatus?.Term == Recording.HighestWrittenToken,
        ConvergenceTimeout,
        () => $"the leader to write to the register, which holds {Recording.HighestWrittenToken}: {Describe()}");

    /// <summary>
    /// Records the resource usage of each process that has no baseline yet. Call it while no fault is active.
    /// </summary>
    public void RecordBaselineSizes()
    {
        foreach (var process in _nodes.Where(n => n.IsRunning).Select(n => n.Process))
        {
            if (process.Size is { } size)
                _sizes.TryAdd(process.Name, size);
        }
    }

    /// <summary>Returns the baseline and current resource usage of each running process.</summary>
    public IReadOnlyList<(string Process, ProcessSize Before, ProcessSize Now)> Growth() =>
    [
        .. _nodes.Where(n => n.IsRunning && _sizes.ContainsKey(n.Process.Name) && n.Process.Size is not null)
            .Select(n => (n.Process.Name, _sizes[n.Process.Name], n.Process.Size!)),
    ];

    public void CheckGrowth()
    {
        foreach (var (process, before, now) in Growth())
        {
            if (now.Megabytes - before.Megabytes > MaxGrowth.Megabytes ||
                now.Threads - before.Threads > MaxGrowth.Threads ||
                now.Handles - before.Handles > MaxGrowth.Handles)
            {
                Recording.AddViolation(RunClock.Now, $"{process} grew from {before} to {now}");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            if (_register is not null)
                await _register.DisposeAsync();
        }
        finally
        {
            foreach (var node in _nodes)
                await node.DisposeAsync();
            await Testbed.DisposeAsync();
        }
    }

    /// <summary>Describes the state of each node, for failure messages.</summary>
    public string Describe() => string.Join("; ", _nodes.Select(n =>
        !n.IsRunning ? $"{n.Label}: not running"
        : n.Process.IsFrozen ? $"{n.Label}: frozen"
        : $"{n.Label}: {n.Process.LastStatus?.ToString() ?? "no response"}"));

    private void Add(string nodeId, string label)
    {
        var proxy = Testbed.Port is { } port ? new TcpProxy(port) : null;
        _nodes.Add(new Node(nodeId, label, proxy, CreateStartInfo, Recording));
    }

    private (ProcessStartInfo Info, string[] Variables) CreateStartInfo(Node node)
    {
        var assembly = Path.Combine(AppContext.BaseDirectory, "FaultNode.dll");
        var flags = $"--store {Testbed.WorkerStore} --lock-name {Testbed.Election} " +
            $"--node-id {node.NodeId} --status-line false " +
            $"--lease-duration {LeaseDuration.TotalMilliseconds}ms {Testbed.Flags}";
        return (
            Privileges.Start($"\"{assembly}\" {flags}"),
            [
                .. Testbed.Variables(node.ProxyOrNull?.Port ?? 0),
                $"ELECTION_ADMIN_TOKEN={Node.AdminToken}",
                $"{Variables.Owner}={Environment.ProcessId}",
                .. _variables,
            ]);
    }

    private Node? FindAgreedLeader()
    {
        var statuses = _nodes.Where(n => n.IsRunning && !n.Process.IsFrozen)
            .Select(n => (Node: n, Status: n.Process.LastStatus))
            .ToList();
        if (statuses.Count == 0 || statuses.Any(a => a.Status is null) || statuses.Count(a => a.Status!.IsLeader) != 1)
            return null;
        var leader = statuses.Single(a => a.Status!.IsLeader);
        return statuses.All(a => a.Status!.LeaderTerm == leader.Status!.Term) ? leader.Node : null;
    }

    private LeadershipPeriod? FirstAfter(TimeSpan since, long exceptTerm, long oldTerm) => Recording.Periods
        .Where(r => r.LastConfirmedAt >= (r.Term == oldTerm ? since + LeaseDuration : since) && r.Term != exceptTerm)
        .MinBy(r => r.Start);

    /// <summary>
    /// Waits until the leader's job is running in the given term, because there is nothing to drain before that.
    /// Returns false if the term ends first.
    /// </summary>
    public async Task<bool> WaitForJobAsync(Node leader, long term)
    {
        var period = Recording.Periods.Single(r => r.Term == term);
        await RunClock.UntilAsync(
            () => period.EndedAt is not null || Recording.RunningJobs.Contains((leader.Process.Name, term)),
            ConvergenceTimeout,
            () => $"the job to run on {leader.Label} in term {term}: {Describe()}");
        return period.EndedAt is null;
    }

    /// <summary>
    /// Describes a job that is running on a node other than the leader, or returns null if there is none.
    /// </summary>
    private string? FindJobOnFollower() =>
        Leader is { } leader &&
            Recording.RunningJobs.FirstOrDefault(r => r.Process != leader.Process.Name) is { Process: { } other } run
            ? $"the job still runs on {other} in term {run.Term}, but {leader.Process.Name} leads"
            : null;

    /// <summary>Returns the leadership and job events that each node has printed since the given time.</summary>
    public string EventsSince(TimeSpan from) =>
        string.Join('\n', _nodes.Where(n => n.IsRunning).Select(n => n.Process.EventsSince(from)));

    /// <summary>Waits until the run-once job has taken effect and is recorded as done.</summary>
    private async Task WaitForRunOnceJobAsync()
    {
        for (var end = RunClock.Now + ConvergenceTimeout;
            await _runOnce.FindProblemAsync() is { } missing;
            await Task.Delay(20))
        {
            if (RunClock.Now > end)
                throw new TimeoutException(missing);
        }
    }

    /// <summary>Describes a running process that has not finished its migrations, or returns null.</summary>
    /// <remarks>
    /// A process of a build that has migrated starts even if its check of the database fails, and then migrates in the
    /// background. Until that run starts, the recorded state is still that of the previous run.
    /// </remarks>
    private async Task<string?> FindUnfinishedMigrationAsync()
    {
        if (!Testbed.HasMigrations)
            return null;

        foreach (var node in _nodes.Where(n => n.IsRunning))
        {
            try
            {
                if (!bool.Parse(await node.Process.GetAsync(MigrationStatus.Path)))
                    return $"{node.Process.Name} has not finished its migrations";
            }
            catch (HttpRequestException)
            {
                return $"no response from {MigrationStatus.Path} on {node.Process.Name}";
            }
        }

        return null;
    }

    /// <summary>
    /// Returns null if the leader reports the expected state for each job, or a description of the problem.
    /// </summary>
    private async Task<string?> CheckJobStatesAsync(Node leader)
    {
        // The ledger cannot prove this, because a failed write of the state "running" is not repeated.
        var term = leader.Process.LastStatus?.Term ?? 0;
        if (!Recording.RunningJobs.Contains((leader.Process.Name, term)))
            return $"the job 'writing' does not run on {leader.Label}, which leads in term {term}";
        try
        {
            using var jobs = JsonDocument.Parse(await leader.Process.GetAsync("/jobs"));
            foreach (var job in jobs.RootElement.EnumerateArray())
            {
                var (name, state, runs) = (
                    job.GetProperty("job").GetString(), job.GetProperty("state").GetString()!,
                    job.GetProperty("runs").GetInt64());
                if (name == "once" && state != "done")
                    return $"the job 'once' is '{state}' after {runs} runs";
                if (name == "migrations" && Testbed.HasMigrations && state != "done")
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
