using AspireElection.Benchmarks.Contenders;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using Costs = System.Collections.Generic.List<(double Percent, double WakeUps)>;

namespace AspireElection.Benchmarks.Parts;

/// <summary>
/// Measures the CPU use and wake-ups of idle workers, side by side with web applications that run no election.
/// </summary>
internal sealed class IdleWorkers : IPart
{
    private const int SampleCount = 5;

    /// <summary>
    /// The warm-up is long because a dozen processes start concurrently and JIT compilation continues for a while.
    /// </summary>
    private static readonly TimeSpan s_warmUp = TimeSpan.FromSeconds(60);

    public string Name => "idle-workers";

    public TimeSpan Estimate(Run run) => s_warmUp + (Elector.LeaseDuration * SampleCount);

    public async Task MeasureAsync(Run run)
    {
        var (redis, etcd) =
            ((await run.Servers.RedisAsync()).ConnectionString, (await run.Servers.EtcdAsync()).ConnectionString);
        var peers = Ports(3);
        var list = string.Join(',', peers.Select(port => $"{NodeAt(port)}=http://127.0.0.1:{port}"));
        await Task.WhenAll(
            WorkersAsync(run, Names.Worker, Ports(2), ["--store", "redis"], "ConnectionStrings__redis", redis),
            WorkersAsync(run, Names.Etcd, Ports(2), ["--store", "etcd"], "ConnectionStrings__etcd", etcd),
            WorkersAsync(run, Names.Files, Ports(2), ["--store", "file"], "LOCK_DIR", run.Servers.NewFolder()),
            WorkersAsync(
                run,
                Names.Quorum,
                peers,
                ["--store", "quorum", "--peers", list, "--data-dir", run.Servers.NewFolder()],
                "ELECTION_CLUSTER_KEY",
                $"{Guid.NewGuid()}"),
            WebAsync(run, Names.EmptyWeb, string.Empty),
            WebAsync(run, Names.WebWithClient, redis));
    }

    private static async Task WorkersAsync(
        Run run, string store, int[] ports, string[] flags, string variable, string connection)
    {
        string[] commonArguments = ["Workers.dll", "--lock-name", $"idle-{Guid.NewGuid():N}", .. flags];
        var workers = Array.ConvertAll(
            ports,
            port =>
                new MeasuredProcess(
                    "worker",
                    [.. commonArguments, "--node-id", NodeAt(port), "--port", $"{port}"],
                    variable,
                    connection));
        try
        {
            var costs = await Task.WhenAll(workers.Select(worker => CostsAsync(worker, run.Stop)));
            // Query the workers' roles after measuring, so that these requests are not included in the idle cost.
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            var responses =
                await Task.WhenAll(ports.Select(port => http.GetAsync($"http://127.0.0.1:{port}/leader", run.Stop)));
            var byRole =
                costs.Zip(responses).ToLookup(worker => worker.Second.IsSuccessStatusCode, worker => worker.First);
            Add(run, store, Names.Own, Role.Leader, byRole[true].Single());
            Add(run, store, Names.Own, Role.Follower, byRole[false].First());
        }
        finally
        {
            foreach (var worker in workers)
                await worker.DisposeAsync();
        }
    }

    /// <summary>
    /// Measures an empty web application with the worker's runtime settings, which use fewer resources than the
    /// defaults.
    /// </summary>
    private static async Task WebAsync(Run run, string subject, string redis)
    {
        await using var web = new MeasuredProcess(
            "web application",
            [
                "exec", "--runtimeconfig", "Workers.runtimeconfig.json", MeasuredProcess.Benchmarks,
                EmptyWebApplication.CommandName,
            ],
            ContenderCommand.ConnectionVariable,
            redis);
        var costs = await CostsAsync(web, run.Stop);
        Add(run, Names.Worker, subject, Role.Leader, costs);
        Add(run, Names.Worker, subject, Role.Follower, costs);
    }

    private static async Task<Costs> CostsAsync(MeasuredProcess process, CancellationToken stop)
    {
        await Task.Delay(s_warmUp, stop);
        Costs costs = [];
        for (var i = 0; i < SampleCount; i++)
            costs.Add(await process.MeasureCostAsync(Elector.LeaseDuration, stop));
        return costs;
    }

    private static void Add(Run run, string store, string subject, Role role, Costs costs)
    {
        run.Add(new Figure(
            Names.Of(store, subject, Names.IdleProcessor(role)), "%", costs.ConvertAll(c => c.Percent)));
        run.Add(new Figure(
            Names.Of(store, subject, Names.WakeUps(role)),
            string.Empty,
            costs.ConvertAll(c => Math.Round(c.WakeUps, 1))));
    }

    private static int[] Ports(int count) => [.. Enumerable.Range(0, count).Select(_ => FreePorts.Next())];

    private static string NodeAt(int port) => $"node-{port}";
}
