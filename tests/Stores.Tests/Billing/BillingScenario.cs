using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Billing;

/// <summary>
/// Runs three replicas through nights of one second, with one fault after another. It fails as soon as a tenant has two
/// invoices for a night.
/// </summary>
internal sealed class BillingScenario(string application, string kind) : IAsyncDisposable
{
    public const string DuplicateMessage = "A tenant was billed twice";

    private const int MinNights = 200;

    private readonly BillingDatabase _database = new(kind);
    private readonly List<BillingReplica> _all = [];
    private readonly List<BillingReplica> _live = [];
    private readonly Dictionary<string, int> _injected = [];
    private BillingOperator? _operator;
    private Trap? _trap;
    private List<Invoice> _invoices = [];

    private static int Tenants => BillingReplica.Tenants.Length;

    private static DateTimeOffset Now => DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());

    private (string Name, Func<Task> InjectAsync)[] Faults =>
    [
        ("kills between the commit and the job's record", () => EndAsync(BillingStep.Committed, Signal.Kill)),
        ("lost commit responses", LoseCommitResponseAsync),
        ("freezes inside the transaction", () => FreezeAsync(BillingStep.Inserted)),
        ("sessions ended inside the transaction", () => EndSessionsAsync(BillingStep.Inserted)),
        ("handovers at the commit", () => EndAsync(BillingStep.Committed, Signal.Terminate)),
        ("lost commit responses", LoseCommitResponseAsync),
        ("freezes after the commit", () => FreezeAsync(BillingStep.Committed)),
        ("kills inside the transaction", () => EndAsync(BillingStep.Inserted, Signal.Kill)),
        ("sessions ended at the commit", () => EndSessionsAsync(BillingStep.Committed)),
        ("lost commit responses", LoseCommitResponseAsync),
        ("freezes before the fence", () => FreezeAsync(BillingStep.BeforeFence)),
        ("handovers inside the transaction", () => EndAsync(BillingStep.Inserted, Signal.Terminate)),
    ];

    public async Task RunAsync()
    {
        await _database.Server.StartAsync();
        await StartReplicasAsync();
        await UntilBilledAsync();
        _operator = new BillingOperator(_database);
        await _operator.StartAsync();

        var first = Now;
        for (var count = 0; count < Faults.Length || Now < first.AddSeconds(MinNights); count++)
        {
            var (name, injectAsync) = Faults[count % Faults.Length];
            await injectAsync();
            _injected[name] = _injected.GetValueOrDefault(name) + 1;
            await UntilBilledAsync();
            Report($"night {(Now - first).TotalSeconds}: recovered from one of the {name}");
        }

        var end = Now;
        var nights = Enumerable.Range(0, (int)(end - first).TotalSeconds).Select(n => first.AddSeconds(n)).ToList();
        await UntilAsync("the listed nights have been retried", () => _operator.RetryListedAsync(end));
        var retried = _operator.RequestedNights;

        // A job that is due more often than hourly does not list the nights that pass behind one of its runs.
        await ReadInvoicesAsync();
        var unlisted = FindIncomplete(nights).Count;
        await UntilAsync("every night is complete", async () =>
        {
            await _operator.RunAsync(FindIncomplete(nights));
            return FindIncomplete(nights).Count == 0;
        });

        var skipped = _all.Sum(replica => replica.CountLines("was already billed"));
        var invoices = _invoices.Count(invoice => invoice.Night >= first && invoice.Night < end);
        Report($"{nights.Count} nights, {invoices} invoices, {retried} nights retried, {unlisted} unlisted ones run");
        Report($"{skipped} runs found their record; {string.Join(", ", _injected.Select(f => $"{f.Value} {f.Key}"))}");
        Assert.Equal(nights.Count * Tenants, invoices);
        Assert.NotEqual(0, skipped);
    }

    public async ValueTask DisposeAsync()
    {
        _operator?.Dispose();
        foreach (var replica in _all)
            await replica.DisposeAsync();
        await _database.DisposeAsync();
    }

    private static void Report(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);

    private async Task EndAsync(BillingStep step, int signal)
    {
        var victim = await TrapAsync(step, (replica, _) => Signal.Send(replica.Process.Id, signal));
        await UntilAsync("the process has exited", () => Task.FromResult(victim.Process.HasExited));
        _live.Remove(victim);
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
            _all.Add(new BillingReplica(application, $"node-{_all.Count}", _database, OnStep));
            _live.Add(_all[^1]);
        }

        return UntilAsync(
            "three replicas have started",
            () => Task.FromResult(_live.All(replica => replica.CountLines("Application started") > 0)));
    }

    private Task UntilBilledAsync()
    {
        var now = Now;
        return UntilAsync("every tenant has been billed again", async () =>
        {
            await ReadInvoicesAsync();
            return _invoices.Where(each => each.Night > now).DistinctBy(each => each.Tenant).Count() == Tenants;
        });
    }

    private List<DateTimeOffset> FindIncomplete(List<DateTimeOffset> nights) =>
        [.. nights.Except(_invoices.CountBy(each => each.Night).Where(n => n.Value == Tenants).Select(n => n.Key))];

    private async Task ReadInvoicesAsync()
    {
        _invoices = await _database.ReadInvoicesAsync();
        if (_invoices.CountBy(invoice => invoice).FirstOrDefault(count => count.Value > 1).Key is { } duplicate)
            Assert.Fail($"{DuplicateMessage}: {duplicate}");
    }

    /// <summary>Retries the listed nights while it waits, because a tenant lists only its latest 20.</summary>
    private async Task UntilAsync(string description, Func<Task<bool>> condition)
    {
        // Faster polling would take the processor from the replicas.
        using var polls = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        await Wait.UntilAsync(PollAsync, description, Describe, TimeSpan.FromMinutes(2));

        async Task<bool> PollAsync()
        {
            await polls.WaitForNextTickAsync();
            if (_operator is not null)
            {
                await _operator.RetryListedAsync(Now);
                await ReadInvoicesAsync();
            }

            return await condition();
        }

        string Describe() =>
            string.Join('\n', _live.SelectMany(each => each.Process.Output.TakeLast(60).Concat(each.Process.Errors)));
    }

    private sealed record Trap(BillingStep Step, Action<BillingReplica, ProxiedConnection> Inject)
    {
        public TaskCompletionSource<BillingReplica> Victim { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
