using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Jobs.Audit;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Jobs.Histories.Accounts;

/// <summary>The generic hosts that run a <see cref="BillingJob"/>. Each disruption is recorded in the trail.</summary>
internal sealed class BillingCluster(SimulatedWorld world, AuditTrail trail, BillingJob job, JobBuild firstBuild)
{
    /// <summary>Every period of the library follows the lease duration, so a long one makes days cheap.</summary>
    public static readonly TimeSpan LeaseDuration = TimeSpan.FromMinutes(5);

    /// <summary>After a crash, a lease expires, the planner moves its partitions, and an attempt finishes.</summary>
    public static readonly TimeSpan SettlingTime = LeaseDuration * 3;

    private static readonly IOException s_unreachable = new("The store is unreachable.");

    private readonly InProcessStore _store = new(world.Clock);
    private readonly List<Process> _processes = [];
    private readonly List<Task> _crashes = [];
    private Import? _import;
    private int _started;
    private int _operations;

    /// <summary>The build of the processes that start from now on.</summary>
    public JobBuild Build { get; set; } = firstBuild;

    /// <summary>The rows that the key source returns.</summary>
    public List<PartitionKey> Tenants { get; } = [];

    public bool IsSourceDown { get; private set; }

    public bool IsRunning => _processes.Count > 0;

    public ILeaderElection Election => _processes[^1].Replica.Node;

    /// <summary>Gives later processes a new version of a <c>Once</c> job, which holds back the audited job.</summary>
    public void AddImport(TimeSpan duration) => _import = new($"v{_started}", duration);

    public Task StartAsync(int count) => DisruptAsync($"{count} replicas start", async () =>
    {
        for (var index = 0; index < count; index++)
            await AddProcessAsync();
    });

    public Task StopAllAsync(bool crashes) => DisruptAsync($"all replicas {(crashes ? "crash" : "stop")}", async () =>
    {
        foreach (var process in _processes.ToList())
            await RemoveAsync(process, crashes);
    });

    public Task RestartAsync(Random random, bool crashes)
    {
        var process = _processes[random.Next(_processes.Count)];
        return DisruptAsync($"{process.Name} {(crashes ? "crashes" : "stops")}, and is replaced", async () =>
        {
            await RemoveAsync(process, crashes);
            await AddProcessAsync();
        });
    }

    /// <summary>Replaces each process, starting its successor first.</summary>
    public Task RollAsync(TimeSpan overlap) => DisruptAsync("a rolling update begins", async () =>
    {
        foreach (var old in _processes.ToList())
        {
            await AddProcessAsync();
            await world.DelayAsync(overlap);
            await RemoveAsync(old, crashes: false);
        }

        trail.Note("the rolling update ends");
    });

    public Task CutOffStoreAsync(Func<Task> meanwhile) => DisruptAsync("the store is unreachable", async () =>
    {
        _processes.ForEach(process => process.Store.Failure = s_unreachable);
        await meanwhile();
        _processes.ForEach(process => process.Store.Failure = null);
        trail.Note("the store is back");
    });

    public void SetSourceDown(bool isDown)
    {
        IsSourceDown = isDown;
        trail.Note(isDown ? "the key source fails" : "the key source works");
        UpdateDisruption();
    }

    public async Task DisposeAsync()
    {
        foreach (var process in _processes.ToList())
            await RemoveAsync(process, crashes: false);
        await Task.WhenAll(_crashes);
    }

    private static async Task StopAsync(Replica replica)
    {
        await replica.Host.StopAsync();
        await replica.DisposeAsync();
    }

    private async Task DisruptAsync(string what, Func<Task> operation)
    {
        trail.Note(what);
        _operations++;
        UpdateDisruption();
        await operation();
        _operations--;
        UpdateDisruption();
    }

    private void UpdateDisruption() =>
        trail.SetDisrupted(_operations > 0 || !IsRunning || IsSourceDown || _import is { IsDone: false });

    private async Task AddProcessAsync()
    {
        trail.OnProcessStarting(Build);
        var process = new Process($"node-{++_started}", new InterceptedStore(_store));
        process.Replica = new(process.Name, process.Store, election => Configure(election, process), options =>
        {
            options.LeaseDuration = LeaseDuration;
            options.RetryPeriod = LeaseDuration / 5;
        });
        _processes.Add(process);
        await process.Replica.StartAsync();
    }

    /// <summary>To the store and the trail, a host that stops without reaching either has crashed.</summary>
    private async Task RemoveAsync(Process process, bool crashes)
    {
        _processes.Remove(process);
        if (!crashes)
        {
            await StopAsync(process.Replica);
            return;
        }

        process.IsAlive = false;
        process.Store.Failure = s_unreachable;
        _crashes.Add(StopAsync(process.Replica));
    }

    private void Configure(ElectionBuilder election, Process process)
    {
        var settings = ConfiguredReplica.Of($"Jobs:{trail.Job}:Enabled={Build.IsEnabled}");
        election.Services.AddSingleton<IConfiguration>(settings);
        if (SeedVariables.Read("AUDIT_LOG", 0) != 0)
            TrailLogger.Add(election.Services, trail, process.Name);

        if (_import is { } import)
            election.AddLeaderJob("import", JobSchedule.Once(import.Version), (_, token) => ImportAsync(import, token));

        _ = trail.IsPartitioned
            ? election.AddPartitionedJob(trail.Job, Build.ToJobSchedule(), (_, _) => ReturnKeysAsync(process), RunAsync)
            : election.AddLeaderJob(trail.Job, Build.ToJobSchedule(), RunAsync);
        election.OnJobFailed((run, _) =>
        {
            if (process.IsAlive)
                trail.OnJobFailed(run);
            return Task.CompletedTask;
        });

        Task<JobOutcome> RunAsync(JobContext context, CancellationToken token) =>
            process.IsAlive ? job.RunAsync(context, () => process.IsAlive, token) : throw s_unreachable;
    }

    private Task<IEnumerable<PartitionKey>> ReturnKeysAsync(Process process)
    {
        if (IsSourceDown || !process.IsAlive)
            throw new IOException("The tenants' database is unreachable.");

        trail.OnKeysReturned(Tenants, reachesStore: process.Store.Failure is null);
        return Task.FromResult<IEnumerable<PartitionKey>>([.. Tenants]);
    }

    /// <summary>An interrupted import continues, so it ends at a fixed time after its first start.</summary>
    private async Task ImportAsync(Import import, CancellationToken token)
    {
        import.EndsAt ??= trail.Now + import.Duration;
        trail.Note($"the Once job {import.Version} runs until {AuditTrail.Format(import.EndsAt)}");
        await Task.Delay(Period.Later(import.EndsAt.Value, trail.Now) - trail.Now, world.Clock, token);
        import.IsDone = true;
        UpdateDisruption();
    }

    private sealed record Process(string Name, InterceptedStore Store)
    {
        public Replica Replica { get; set; } = null!;

        public bool IsAlive { get; set; } = true;
    }

    private sealed record Import(string Version, TimeSpan Duration)
    {
        public DateTimeOffset? EndsAt { get; set; }

        public bool IsDone { get; set; }
    }
}
