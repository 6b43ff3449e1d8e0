using AspireElection.Stores.Records;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Records;

/// <summary>Processes that share a record store in simulated time, with the default durations.</summary>
internal sealed class RecordWorld(SimulatedWorld world)
{
    public const string Election = "shop";
    public const string LeaseKey = "shop.lease";
    public const string MembersKey = "shop.members";
    public const string LedgerKey = "shop.ledger";

    public static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(10);

    public SimulatedWorld Simulation => world;

    public MemoryRecordStore Records { get; } = new();

    public Random Random { get; } = new(42);

    /// <summary>The simulated time since the test started.</summary>
    public double Seconds => TimeSpan.FromTicks(world.Clock.Now).TotalSeconds;

    /// <summary>The node IDs in the stored queue.</summary>
    public IEnumerable<string> Queue =>
        RecordFormat.Parse<LeaseContent>(Records[LeaseKey]!)!.Content.Queue.Select(waiter => waiter.NodeId);

    public static void Run(Func<RecordWorld, Task> test) => SimulatedWorld.Run(world => test(new RecordWorld(world)));

    public Task DelayAsync(double seconds) => world.DelayAsync(TimeSpan.FromSeconds(seconds));

    public RecordProcess Start(string nodeId, bool separatesEntries = false)
    {
        // Requests take no simulated time, so the test's time limit would not end a loop of retries.
        var adapter = new InterceptedRecordStore(Records) { MaxRequests = 10_000 };
        var options = new RecordStoreOptions { SeparatesEntries = separatesEntries };
        return new(new(nodeId, "1"), adapter, new RecordElectionStore(adapter, options, world.Clock, Random.NextInt64));
    }
}

/// <summary>A process with its store and adapter.</summary>
internal sealed record RecordProcess(CandidateId Id, InterceptedRecordStore Adapter, RecordElectionStore Store)
{
    private const string Election = RecordWorld.Election;

    public Candidacy CreateCandidacy(int priority = 0) => new(Election, Id, RecordWorld.LeaseDuration, priority);

    public Term TermOf(long token) => new(Election, Id, token);

    public async Task<Term> AcquireAsync(Candidacy? candidacy = null, CancellationTokenSource? cancellation = null) =>
        (await Store.AcquireAsync(candidacy ?? CreateCandidacy(), cancellation?.Token ?? default)).Term;

    public async Task<RenewAnswer> RenewAsync(Term term) =>
        await Store.RenewAsync(term, RecordWorld.LeaseDuration, default);

    public async Task ReleaseAsync(Term term) => await Store.ReleaseAsync(term, default);

    public async Task<IReadOnlyList<Member>> HeartbeatAsync(Role role = Role.Follower) =>
        await Store.HeartbeatAsync(new Member(Election, Id, role, 0, null, 0), default);

    public async Task WriteAsync(long token, string value) =>
        await Store.WriteAsync(TermOf(token), "k", value, default);

    public async Task<string?> ReadAsync() => (await Store.ReadAsync(Election, "k", default)).GetValueOrDefault("k");

    public async Task AppendAsync(string entry) => await Store.AppendAsync(TermOf(1), "log", entry, 10, default);

    public async Task<IReadOnlyList<string>> ReadLogAsync() => await Store.ReadLogAsync(Election, "log", default);
}
