using AspireElection.Partitions;
using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Billing;

/// <summary>
/// Runs three replicas through nights of one second, with one fault after another and without an operator. It fails as
/// soon as a tenant has two invoices for a night, or one for a night that it does not have.
/// </summary>
internal sealed class BillingScenario(string application, string kind) : IAsyncDisposable
{
    public const string DuplicateMessage = "A tenant was billed twice";

    private const int MinNights = 200;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly BillingDatabase _database = new(kind);
    private readonly BillingCalendar _calendar = new();
    private readonly List<BillingReplica> _all = [];
    private readonly List<BillingReplica> _live = [];
    private readonly Dictionary<string, int> _injected = [];
    private string _newestTenant = "west";
    private Trap? _trap;
    private List<Invoice> _invoices = [];
    private List<Invoice> _required = [];

    private static DateTimeOffset Now => DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());

    private IEnumerable<Invoice> Missing => _required.Except(_invoices);

    private (string Name, Func<Task> InjectAsync)[] Faults =>
    [
        ("kills between the commit and the job's record", () => EndAsync(BillingStep.Committed, Signal.Kill)),
        ("lost commit responses", LoseCommitResponseAsync),
        ("outages of 3 nights", () => OutageAsync(nights: 3, Signal.Kill)),
        ("freezes inside the transaction", () => FreezeAsync(BillingStep.Inserted)),
        ("sessions ended inside the transaction", () => EndSessionsAsync(BillingStep.Inserted)),
        ("handovers at the commit", () => EndAsync(BillingStep.Committed, Signal.Terminate)),
        ("lost commit responses", LoseCommitResponseAsync),
        ("tenants that fail for five nights", FailTenantAsync),
        ("outages of 40 nights", () => OutageAsync(nights: 40, Signal.Kill)),
        ("freezes after the commit", () => FreezeAsync(BillingStep.Committed)),
        ("kills inside the transaction", () => EndAsync(BillingStep.Inserted, Signal.Kill)),
        ("sessions ended at the commit", () => EndSessionsAsync(BillingStep.Committed)),
        ("lost commit responses", LoseCommitResponseAsync),
        ("outages of 12 nights", () => OutageAsync(nights: 12, Signal.Terminate)),
        ("freezes before the fence", () => FreezeAsync(BillingStep.BeforeFence)),
        ("handovers inside the transaction", () => EndAsync(BillingStep.Inserted, Signal.Terminate)),
    ];

    public async Task RunAsync()
    {
        await _database.Server.StartAsync();
        await StartReplicasAsync();
        await UntilBilledAsync();

        var first = Now;
        for (var count = 0; count < Faults.Length || Now < first.AddSeconds(MinNights); count++)
        {
            var (name, injectAsync) = Faults[count % Faults.Length];
            await injectAsync();
            _injected[name] = _injected.GetValueOrDefault(name) + 1;
            await UntilBilledAsync();
            Report($"night {(Now - first).TotalSeconds}: recovered from one of the {name}");
        }

        await EditScheduleAsync();
        await OutageAsync(nights: 6, Signal.Kill);
        await UntilBilledAsync();

        var end = Now;
        _required = [.. _calendar.ListRequired(first, end)];
        await UntilAsync("every tenant has an invoice for each of its nights", () => !Missing.Any());

        var skipped = _all.Sum(replica => replica.CountLines("was already billed"));
        Report($"{(end - first).TotalSeconds} nights, {_calendar.TenantCount} tenants, {_required.Count} invoices");
        Report($"{skipped} runs found their record; {string.Join(", ", _injected.Select(f => $"{f.Value} {f.Key}"))}");
        Assert.NotEqual(0, skipped);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var replica in _all)
            await replica.DisposeAsync();
        await _database.DisposeAsync();
    }

    private static void Report(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);

    /// <summary>Meanwhile, one tenant joins, the previous one leaves, and one does both.</summary>
    private async Task OutageAsync(int nights, int signal)
    {
        foreach (var replica in _live)
            Signal.Send(replica.Process.Id, signal);

        await UntilAsync("all processes have exited", () => _live.TrueForAll(replica => replica.Process.HasExited));
        _live.Clear();

        var start = Now;
        var (early, late) = (start.AddSeconds(1 + (nights / 3)), start.AddSeconds(1 + (nights * 2 / 3)));
        var number = _calendar.TenantCount;
        await SaveAsync(_calendar[_newestTenant] with { Ends = late });
        await SaveAsync(new($"visitor-{number}", Begins: early, Ends: late));
        await SaveAsync(new(_newestTenant = $"newcomer-{number}", Begins: early));

        await UntilAsync("the nights have passed", () => Now > start.AddSeconds(nights));
        await StartReplicasAsync();
    }

    private Task SaveAsync(PartitionKey tenant)
    {
        _calendar.Set(tenant);
        return _database.SaveAsync(tenant);
    }

    private async Task FailTenantAsync()
    {
        const string Tenant = "east";
        var first = Now.AddSeconds(5);
        var end = first.AddSeconds(5);
        await _database.RejectInvoicesAsync(Tenant, first, end);
        await UntilAsync("its later nights are not held back", () => _invoices.Contains(new(Tenant, end)));
        await _database.AcceptInvoicesAsync();
    }

    /// <summary>Replaces the replicas in a rolling update.</summary>
    private async Task EditScheduleAsync()
    {
        _calendar.BeginEdit(Now);
        foreach (var replica in _live.ToList())
        {
            Signal.Send(replica.Process.Id, Signal.Terminate);
            await ReplaceAsync(replica);
        }

        await UntilBilledAsync();
        _calendar.EndEdit(Now);
    }

    private async Task EndAsync(BillingStep step, int signal) =>
        await ReplaceAsync(await TrapAsync(step, (replica, _) => Signal.Send(replica.Process.Id, signal)));

    private async Task ReplaceAsync(BillingReplica ending)
    {
        await UntilAsync("the process has exited", () => ending.Process.HasExited);
        _live.Remove(ending);
        await StartReplicasAsync();
    }

    private Task<BillingReplica> LoseCommitResponseAsync() =>
        TrapAsync(BillingStep.Committed, (_, connection) => connection.Reset());

    private async Task FreezeAsync(BillingStep step)
    {
        var victim = await TrapAsync(step, (replica, _) => Signal.Send(replica.Process.Id, Signal.Stop));
        await UntilBilledAsync();
        Signal.Send(victim.Process.Id, Signal.Continue);
    }

    private async Task EndSessionsAsync(BillingStep step)
    {
        var victim = await TrapAsync(step, (replica, _) => replica.Proxy.ToNode.Hold());
        await _database.EndSessionsAsync();
        victim.Proxy.Heal();
    }

    /// <summary>Applies a fault to the next replica that reaches a step, before it receives the response.</summary>
    private Task<BillingReplica> TrapAsync(BillingStep step, Action<BillingReplica, ProxiedConnection> inject)
    {
        var trap = new Trap(step, inject);
        Volatile.Write(ref _trap, trap);
        return trap.Victim.Task.WaitAsync(TimeSpan.FromMinutes(1));
    }

    private void OnStep(BillingReplica replica, BillingStep step, ProxiedConnection connection)
    {
        var trap = Volatile.Read(ref _trap);
        if (trap?.Step != step || Interlocked.CompareExchange(ref _trap, null, trap) != trap)
            return;

        trap.Inject(replica, connection);
        trap.Victim.SetResult(replica);
    }

    private Task StartReplicasAsync()
    {
        while (_live.Count < 3)
        {
            _all.Add(new BillingReplica(application, $"node-{_all.Count}", _calendar.Schedule, _database, OnStep));
            _live.Add(_all[^1]);
        }

        // A replica is started when its migrations have created the tables.
        return Wait.UntilAsync(
            () => Task.FromResult(_live.All(replica => replica.CountLines("Application started") > 0)),
            "three replicas have started",
            Describe,
            Patience);
    }

    private Task UntilBilledAsync()
    {
        var now = Now;
        return UntilAsync("every tenant has been billed again", () =>
            _calendar.ListActive().All(tenant => _invoices.Exists(each => each.Tenant == tenant && each.Night > now)));
    }

    private async Task UntilAsync(string description, Func<bool> condition)
    {
        // Faster polling would take the processor from the replicas.
        using var polls = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        await Wait.UntilAsync(PollAsync, description, Describe, Patience);

        async Task<bool> PollAsync()
        {
            await polls.WaitForNextTickAsync();
            await ReadInvoicesAsync();
            return condition();
        }
    }

    private async Task ReadInvoicesAsync()
    {
        _invoices = await _database.ReadInvoicesAsync();
        if (_invoices.CountBy(invoice => invoice).FirstOrDefault(count => count.Value > 1).Key is { } duplicate)
            Assert.Fail($"{DuplicateMessage}: {duplicate}");

        Assert.DoesNotContain(_invoices, invoice => !_calendar.Allows(invoice));
    }

    private string Describe()
    {
        var output = _live.SelectMany(each => each.Process.Output.TakeLast(60).Concat(each.Process.Errors));
        return string.Join('\n', Missing.Take(50).Select(invoice => $"Missing: {invoice}").Concat(output));
    }

    private sealed record Trap(BillingStep Step, Action<BillingReplica, ProxiedConnection> Inject)
    {
        public TaskCompletionSource<BillingReplica> Victim { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
