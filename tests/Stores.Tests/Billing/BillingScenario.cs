using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.JobClock;

namespace AspireElection.Tests.Billing;

/// <summary>
/// Runs three replicas from September to April at about one night per second, with one fault after another and without
/// an operator. It fails as soon as a tenant has two invoices for a local date, or one that it must not have.
/// </summary>
internal sealed class BillingScenario : IAsyncDisposable
{
    public const string DuplicateMessage = "A tenant was billed twice";

    private const int MinNights = 200;
    private const string Traveler = "traveler";
    private const string Debtor = "south";

    /// <summary>
    /// A wait alternates between polls that advance the clock and polls that do not. A partition's new owner waits for
    /// a call of the key source after the last occurrence, and nights would otherwise pass faster than those calls.
    /// </summary>
    private const int AdvancingPolls = 16, RestingPolls = 10;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>This does not divide a day, so the faults happen at every local time.</summary>
    private static readonly TimeSpan TimePerPoll = TimeSpan.FromHours(11);

    /// <summary>With those of the sample's tenants, there are eight zones from UTC-8 to UTC+14.</summary>
    private static readonly Tenant[] AddedTenants =
    [
        new("island", "Pacific/Kiritimati"),
        new("mountain", "Asia/Kathmandu"),
        new("plain", Zone: null),
        new(Traveler, "America/St_Johns"),
    ];

    private readonly string _application;
    private readonly LockFolder _folder = new();
    private readonly SharedClock _clock;
    private readonly BillingDatabase _database;
    private readonly BillingCalendar _calendar = new();
    private readonly List<BillingReplica> _all = [];
    private readonly List<BillingReplica> _live = [];
    private readonly Dictionary<string, int> _injected = [];

    /// <summary>The traveler's next zones, which lie in both directions and up to 19 hours apart.</summary>
    private readonly Queue<string> _destinations =
        new(["Asia/Tokyo", "Pacific/Honolulu", "Europe/Berlin", "America/New_York", "Pacific/Auckland"]);

    private string _newestTenant = "plain";
    private int? _invoicesBeforeHold;
    private Trap? _trap;
    private List<Invoice> _invoices = [];
    private List<TenantDate> _required = [];

    public BillingScenario(string application, string kind)
    {
        _ = TimeZones.Berlin;
        _application = application;
        _database = new(kind);
        _clock = new(Path.Combine(_folder.Path, "clock"));
        // A job in the past would be overdue by the real clock, which the health checks use.
        _clock.AdvanceTo(new(Now.Year + 1, 9, 20, 0, 0, 0, TimeSpan.Zero));
    }

    private DateTimeOffset Now => _clock.GetUtcNow();

    /// <summary>The first date that has not begun in any zone.</summary>
    private DateOnly FutureDate => DateOnly.FromDateTime(Now.UtcDateTime).AddDays(2);

    private IEnumerable<TenantDate> Missing => _required.Except(_invoices.Select(invoice => invoice.For));

    private (string Name, Func<Task> InjectAsync)[] Faults =>
    [
        ("kills between the commit and the job's record", () => EndAsync(BillingStep.Committed, Signal.Kill)),
        ("lost commit responses", LoseCommitResponseAsync),
        ("moves to another zone", MoveAsync),
        ("outages of 3 nights", () => OutageAsync(nights: 3, Signal.Kill)),
        ("freezes inside the transaction", () => FreezeAsync(BillingStep.Inserted)),
        ("sessions ended inside the transaction", () => EndSessionsAsync(BillingStep.Inserted)),
        ("handovers at the commit", () => EndAsync(BillingStep.Committed, Signal.Terminate)),
        ("lost commit responses", LoseCommitResponseAsync),
        ("tenants that fail for five nights", FailTenantAsync),
        ("tenants put on hold", HoldAsync),
        ("outages of 40 nights", () => OutageAsync(nights: 40, Signal.Kill)),
        ("freezes after the commit", () => FreezeAsync(BillingStep.Committed)),
        ("kills inside the transaction", () => EndAsync(BillingStep.Inserted, Signal.Kill)),
        ("tenants released from a hold", ReleaseAsync),
        ("sessions ended at the commit", () => EndSessionsAsync(BillingStep.Committed)),
        ("lost commit responses", LoseCommitResponseAsync),
        ("outages of 12 nights", () => OutageAsync(nights: 12, Signal.Terminate)),
        ("freezes before the fence", () => FreezeAsync(BillingStep.BeforeFence)),
        ("moves to another zone", MoveAsync),
        ("handovers inside the transaction", () => EndAsync(BillingStep.Inserted, Signal.Terminate)),
    ];

    public async Task RunAsync()
    {
        await _database.Server.StartAsync();
        await StartReplicasAsync();
        foreach (var tenant in AddedTenants)
            await SaveAsync(tenant);

        await UntilBilledAsync();

        var start = Now;
        var first = FutureDate;
        for (var count = 0; count < Faults.Length || Now < start.AddDays(MinNights); count++)
        {
            var (name, injectAsync) = Faults[count % Faults.Length];
            await injectAsync();
            _injected[name] = _injected.GetValueOrDefault(name) + 1;
            await UntilBilledAsync();
            Report($"night {(Now - start).Days}: recovered from one of the {name}");
        }

        await ReleaseAsync();
        await EditScheduleAsync();
        await OutageAsync(nights: 6, Signal.Kill);
        await UntilBilledAsync();

        _required = [.. _calendar.GetRequired(first, last: FutureDate)];
        await UntilAsync("every tenant has an invoice for each of its dates", () => !Missing.Any());

        var skipped = _all.Sum(replica => replica.CountLines("was already billed"));
        Report($"{(Now - start).Days} nights, {_calendar.TenantCount} tenants, {_required.Count} invoices");
        Report($"{skipped} runs found their record; {string.Join(", ", _injected.Select(f => $"{f.Value} {f.Key}"))}");
        Assert.NotEqual(0, skipped);
        Assert.Contains(_invoices, each => BillingCalendar.FollowsGap(each.Night, _calendar[each.Tenant].TimeZone));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var replica in _all)
            await replica.DisposeAsync();
        await _database.DisposeAsync();
        _clock.Dispose();
        _folder.Dispose();
    }

    private static void Report(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);

    /// <summary>Meanwhile, one tenant joins, the previous one leaves, one does both, and one moves.</summary>
    private async Task OutageAsync(int nights, int signal)
    {
        foreach (var replica in _live)
            Signal.Send(replica.Process.Id, signal);

        await UntilAsync("all processes have exited", () => _live.TrueForAll(replica => replica.Process.HasExited));
        _live.Clear();

        var early = FutureDate.AddDays(nights / 3);
        var late = early.AddDays(nights / 3);
        var number = _calendar.TenantCount;
        await SaveAsync(_calendar[_newestTenant] with { Ends = late });
        await SaveAsync(new($"visitor-{number}", "America/New_York") { Begins = early, Ends = late });
        await SaveAsync(new(_newestTenant = $"newcomer-{number}", "Europe/Berlin") { Begins = early });
        await MoveAsync();

        _clock.Advance(TimeSpan.FromDays(nights));
        await StartReplicasAsync();
    }

    private Task SaveAsync(Tenant tenant)
    {
        _calendar.Set(tenant);
        return _database.SaveAsync(tenant);
    }

    private Task MoveAsync()
    {
        var traveler = _calendar[Traveler];
        _destinations.Enqueue(traveler.Zone!);
        return SaveAsync(traveler with { Zone = _destinations.Dequeue() });
    }

    /// <summary>The hold has reached the tenant's owner when the tenant has fallen far behind.</summary>
    private async Task HoldAsync()
    {
        await SaveAsync(_calendar[Debtor] with { IsOnHold = true });
        await UntilAsync("the tenant is no longer billed", () => !IsBilledAfter(Debtor, Now.AddDays(-8)));
        _invoicesBeforeHold = CountInvoices(Debtor);
    }

    private Task ReleaseAsync()
    {
        _invoicesBeforeHold = null;
        return SaveAsync(_calendar[Debtor] with { IsOnHold = false });
    }

    private async Task FailTenantAsync()
    {
        const string Tenant = "east";
        var end = FutureDate.AddDays(5);
        await _database.RejectInvoicesAsync(Tenant, FutureDate, end);
        await UntilAsync(
            "its later nights are not held back",
            () => _invoices.Exists(invoice => invoice.For == new TenantDate(Tenant, end)));
        await _database.AcceptInvoicesAsync();
    }

    private async Task EditScheduleAsync()
    {
        _calendar.MoveTime();
        await UpdateReplicasAsync();
        _calendar.BeginThinning(Now);
        await UpdateReplicasAsync();
        _calendar.EndThinning(Now);
    }

    /// <summary>Replaces the replicas in a rolling update.</summary>
    private async Task UpdateReplicasAsync()
    {
        foreach (var replica in _live.ToList())
        {
            Signal.Send(replica.Process.Id, Signal.Terminate);
            await ReplaceAsync(replica);
        }

        await UntilBilledAsync();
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
    private async Task<BillingReplica> TrapAsync(BillingStep step, Action<BillingReplica, ProxiedConnection> inject)
    {
        var trap = new Trap(step, inject);
        Volatile.Write(ref _trap, trap);
        await UntilAsync($"a replica has reached the step {step}", () => trap.Victim.Task.IsCompleted);
        return await trap.Victim.Task;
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
            _all.Add(new(_application, $"node-{_all.Count}", _calendar.Schedule, _clock, _database, OnStep));
            _live.Add(_all[^1]);
        }

        // A replica is started when its migrations have created the tables.
        return Wait.UntilAsync(
            () => Task.FromResult(_live.All(replica => replica.CountLines("Application started") > 0)),
            "three replicas have started",
            Describe,
            Patience);
    }

    private int CountInvoices(string tenant) => _invoices.Count(invoice => invoice.Tenant == tenant);

    /// <summary>An invoice counts only if it is in the tenant's current zone.</summary>
    private bool IsBilledAfter(string tenant, DateTimeOffset time)
    {
        var zone = _calendar[tenant].TimeZone;
        return _invoices.Exists(
            each => each.Tenant == tenant && each.Night > time && each.Night.Offset == zone.GetUtcOffset(each.Night));
    }

    private Task UntilBilledAsync()
    {
        var now = Now;
        return UntilAsync(
            "every tenant has been billed again",
            () => _calendar.GetActive().All(tenant => IsBilledAfter(tenant.Name, now)));
    }

    private async Task UntilAsync(string description, Func<bool> condition)
    {
        var count = 0;
        // Faster polling would take the processor from the replicas.
        using var polls = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        await Wait.UntilAsync(PollAsync, description, Describe, Patience);

        async Task<bool> PollAsync()
        {
            if (count++ % (AdvancingPolls + RestingPolls) < AdvancingPolls)
                _clock.Advance(TimePerPoll);

            await polls.WaitForNextTickAsync();
            await ReadInvoicesAsync();
            return condition();
        }
    }

    private async Task ReadInvoicesAsync()
    {
        _invoices = await _database.ReadInvoicesAsync();
        if (_invoices.GroupBy(invoice => invoice.For).FirstOrDefault(same => same.Count() > 1) is { } duplicates)
            Assert.Fail($"{DuplicateMessage}: {string.Join(" and ", duplicates)}");

        Assert.DoesNotContain(_invoices, invoice => !_calendar.Allows(invoice, Now));
        if (_invoicesBeforeHold is { } count)
            Assert.True(CountInvoices(Debtor) == count, $"The tenant '{Debtor}' was billed while it was on hold.");
    }

    private string Describe()
    {
        var output = _live.SelectMany(each => each.Process.Output.TakeLast(60).Concat(each.Process.Errors));
        return string.Join('\n', Missing.Take(50).Select(date => $"Missing: {date}").Concat(output));
    }

    private sealed record Trap(BillingStep Step, Action<BillingReplica, ProxiedConnection> Inject)
    {
        public TaskCompletionSource<BillingReplica> Victim { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
