using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Migrations.Tenants;

/// <summary>
/// Deploys builds at random, while tenants sign up, break and go down, and replicas stop and lose the store. It judges
/// only by the tenants' databases.
/// </summary>
internal sealed class TenantHistory(SimulatedWorld world, SeededRandom random)
{
    private const int Events = 60;
    private const int MaxReplicas = 4;

    private static readonly TimeSpan RecoveryTime = TimeSpan.FromMinutes(5);

    private readonly TenantWorld _tenants = new(world.Clock);
    private readonly List<Process> _processes = [];
    private readonly List<Task> _calls = [];
    private readonly List<string> _violations = [];

    /// <summary>The tenants that have ever failed, which a restart need not wait for.</summary>
    private readonly HashSet<string> _excused = [];
    private int _newest = 1;
    private int _started;

    public async Task RunAsync()
    {
        await using var store = new InProcessStore(world.Clock);
        for (var count = random.Next(12); count > 0; count--)
            SignUp();

        for (var count = 0; count < Events; count++)
        {
            await ActAsync(store);
            await world.DelayAsync(TimeSpan.FromSeconds(random.Pick(0, 0.2, 1, 4, 15)));
        }

        await RecoverAsync(store);
        while (_processes.Count > 0)
            await StopAsync(_processes[0]);

        if (_violations.Count > 0)
            Assert.Fail(string.Join(Environment.NewLine, _violations));

        Assert.False(_tenants.HasOverlapped);
        Assert.Distinct(_tenants.Applied);
        Assert.DoesNotContain("stranger", _tenants.Schemas.Keys);
    }

    private async Task ActAsync(InProcessStore store)
    {
        if (_processes.Count == 0 || _tenants.Catalog.Count == 0)
        {
            SignUp();
            Start(store, _newest);
            return;
        }

        var process = _processes[random.Next(_processes.Count)];
        var tenant = _tenants.Catalog[random.Next(_tenants.Catalog.Count)].Key;
        switch (random.Next(15))
        {
            case 0 when _processes.Count < MaxReplicas:
                Start(store, ++_newest);
                break;
            case 1 or 2 when _processes.Count < MaxReplicas:
                Start(store, random.Pick(_newest, process.Schema));
                break;
            case 3 or 4:
                await StopAsync(process);
                break;
            case 5:
                SignUp();
                break;
            case 6:
                _calls.Add(RequestAsync(process, SignUp()));
                break;
            case 7:
                _excused.Add(tenant);
                random.Pick(_tenants.Broken, _tenants.Down).Add(tenant);
                break;
            case 8:
                process.Store.Failure = new StoreUnavailableException("The node is cut off.");
                break;
            case 9 or 10:
                Repair();
                break;
            case 11:
                await process.Replica.Node.RunJobAsync("migrations");
                break;
            default:
                _calls.Add(RequestAsync(process, random.Pick(tenant, tenant, "stranger")));
                break;
        }
    }

    /// <summary>Without faults, every start and call ends, and every tenant gets the newest running schema.</summary>
    private async Task RecoverAsync(InProcessStore store)
    {
        Repair();
        Start(store, _newest);
        await Poll.UntilAsync(
            () => _calls.TrueForAll(call => call.IsCompleted) &&
                _tenants.Catalog.TrueForAll(tenant => SchemaOf(tenant.Key) == _newest),
            "all calls have ended, and all tenants have the newest schema",
            () => string.Join('\n', _processes.SelectMany(process => process.Replica.Log)),
            RecoveryTime);
        await Task.WhenAll(_calls);
        await world.DelayAsync(TimeSpan.FromMinutes(1));
        foreach (var process in _processes)
            await Task.WhenAll(_tenants.Catalog.Select(tenant => process.Replica.Node.EnsureMigratedAsync(tenant.Key)));
    }

    private void Repair()
    {
        _tenants.Broken.Clear();
        _tenants.Down.Clear();
        _processes.ForEach(process => process.Store.Failure = null);
    }

    private string SignUp()
    {
        var key = $"t{_tenants.Catalog.Count}";
        _tenants.Durations[key] = TimeSpan.FromSeconds(random.Pick(0.1, 1, 1, 12));
        _tenants.SignUp(key);
        return key;
    }

    private void Start(InProcessStore shared, int schema)
    {
        var store = new InterceptedStore(shared);
        var replica = new Replica(
            $"node-{++_started}", store, Add, options => options.LeaseDuration = Replica.DefaultLeaseDuration);
        var process = new Process(replica, store, schema);
        _processes.Add(process);
        _calls.Add(StartAsync(process));

        void Add(ElectionBuilder election) => _tenants.AddStep(election, schema).AddPartitionedJob(
            "bill", JobSchedule.Every(TimeSpan.FromSeconds(5)), _tenants.ListAsync, (context, _) =>
            {
                Require(context.Partition!.Key, schema, "a partition");
                return Task.CompletedTask;
            });
    }

    private async Task StartAsync(Process process)
    {
        var existing = _tenants.Catalog.ConvertAll(tenant => tenant.Key);
        try
        {
            await process.Replica.StartAsync();
            foreach (var key in existing.Except(_excused))
                Require(key, process.Schema, "a started host");
        }
        catch (OperationCanceledException) when (!_processes.Contains(process))
        {
            // The replica was stopped during its start.
        }
    }

    private async Task RequestAsync(Process process, string key)
    {
        try
        {
            await process.Replica.Node.EnsureMigratedAsync(key);
            Require(key, process.Schema, "a request");
        }
        catch (KeyNotFoundException) when (key == "stranger")
        {
            // The source has never returned it.
        }
        catch (Exception error) when (error is InvalidOperationException or OperationCanceledException)
        {
            // A fault may fail a request. The recovery checks that they succeed again.
        }
    }

    private async Task StopAsync(Process process)
    {
        _processes.Remove(process);
        await process.Replica.DisposeAsync();
    }

    private int SchemaOf(string key) => _tenants.Schemas.GetValueOrDefault(key);

    private void Require(string key, int schema, string user)
    {
        if (SchemaOf(key) < schema)
            _violations.Add($"At {world.Clock.GetUtcNow():T}, {user} of build {schema} saw {key}:{SchemaOf(key)}.");
    }

    private sealed record Process(Replica Replica, InterceptedStore Store, int Schema);
}
