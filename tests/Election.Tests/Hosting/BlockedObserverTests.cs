using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Hosting;

public enum TermEnding
{
    Deadline,
    ClosedSession,
    LostReply,
    LostReplyToBackupRenewal,
    Resignation,
    Shutdown,
}

/// <summary>
/// Two elections share the library's real threads: one has a job, a service and partitions, and the other migrates.
/// The leases last minutes, so no row can pass by waiting for them.
/// </summary>
[Suite(TestSuite.Slow)]
[Collection(ProcessWideListeners.Name)]
public sealed class BlockedObserverTests : IAsyncDisposable
{
    private readonly JumpingClock _clock = new();
    private readonly ConcurrentDictionary<string, CancellationToken> _tokens = new();
    private readonly ConcurrentBag<string> _lostElections = [];
    private readonly RealThreads _threads;
    private readonly FailingStore _store;

    public BlockedObserverTests()
    {
        _threads = new RealThreads(_clock);
        _store = new FailingStore(new InProcessStore(_clock));
    }

    public static MatrixTheoryData<ObserverKind, TermEnding> Table =>
        new(Enum.GetValues<ObserverKind>(), Enum.GetValues<TermEnding>());

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Theory]
    [MemberData(nameof(Table))]
    public async Task All_work_is_canceled_at_the_end_of_a_term_while_an_observer_blocks(
        ObserverKind kind, TermEnding ending)
    {
        using var observer = new BlockingObserver(kind);
        await using var billing = await LeadAsync("billing", observer, election => election.ListenFirst()
            .AddMigrations<IServiceProvider>((_, token) => WorkAsync("migration", token)));
        await using var shop = await LeadAsync("shop", observer, AddWork);
        using var repair = new Undo(_store.Repair);
        using var unblock = new Undo(observer.Unblock);
        await Poll.UntilAsync(() => _tokens.Count == 7, "all work runs", () => string.Join(", ", _tokens.Keys));
        // A node that only resigns keeps the migration lease until its attempt ends.
        var expected = _tokens.Where(work => ending != TermEnding.Resignation || work.Key != "migration").ToList();

        observer.Block();
        _ = Task.Run(() => EndTerms(ending, [billing.Node, shop.Node]));

        var running = expected.Where(work => !work.Value.IsCancellationRequested).Select(work => work.Key);
        await Poll.UntilAsync(() => !running.Any(), "all work is canceled", () => string.Join(", ", running));
    }

    [Fact]
    public async Task A_node_whose_log_blocks_calls_back_and_leads_again_after_it_has_logged_the_loss()
    {
        using var observer = new BlockingObserver(ObserverKind.Logger);
        await using var shop = await LeadAsync("shop", observer, _ => { });
        using var unblock = new Undo(observer.Unblock);
        var lost = shop.Node.Leadership!;

        observer.Block();
        _ = Task.Run(_store.CloseSession);

        await Poll.UntilAsync(() => _lostElections.Contains("shop"), "the application is called back");
        Assert.False(lost.EndNotified.IsCompleted);
        observer.Unblock();
        await Poll.UntilAsync(() => shop.Node.Leadership?.Token > lost.Token, "the node leads again");
    }

    private void AddWork(ElectionBuilder election) => election
        .AddLeaderJob("mail", JobSchedule.Every(TimeSpan.FromHours(1)), (_, token) => WorkAsync("job", token))
        .AddHostedService(_ => new Service(token => WorkAsync("service", token)))
        .AddPartitionedJob(
            "import",
            JobSchedule.Every(TimeSpan.FromMilliseconds(100)),
            2,
            (context, token) => WorkAsync($"partition {context.Partition!.Key}", token));

    private Task WorkAsync(string name, CancellationToken token)
    {
        _tokens[name] = token;
        return Task.Delay(Timeout.Infinite, token);
    }

    private async Task<Replica> LeadAsync(string name, BlockingObserver observer, Action<ElectionBuilder> add)
    {
        var replica = await new Replica("one", _store, AddServices, Configure, name).LeadAsync();
        var leadership = replica.Node.Leadership!;
        _tokens[name] = leadership.Resigning;
        leadership.Resigning.Register(() => observer.Call(ObserverKind.Callbacks));
        leadership.Lost.Register(() => observer.Call(ObserverKind.Callbacks));
        await replica.UntilLoggedAsync($"{leadership.Token}");
        return replica;

        void AddServices(ElectionBuilder election)
        {
            election.Services.AddSingleton(new ElectionRuntime(_clock, _threads, Random.Shared));
            election.Services.AddSingleton<ILoggerProvider>(observer);
            add(election);
        }

        void Configure(ElectionOptions options)
        {
            options.RetryPeriod = TimeSpan.FromMilliseconds(100);
            options.Callbacks.LostLeadership = (_, _) =>
            {
                _lostElections.Add(name);
                observer.Call(ObserverKind.Callbacks);
            };
        }
    }

    private void EndTerms(TermEnding ending, List<Candidate> nodes)
    {
        switch (ending)
        {
            case TermEnding.Deadline:
                _store.HoldRenewals();
                _clock.Jump(nodes[0].LeaseDuration);
                break;
            case TermEnding.ClosedSession:
                _store.CloseSession();
                break;
            case TermEnding.LostReply:
                _store.LoseLeases();
                break;
            case TermEnding.LostReplyToBackupRenewal:
                _threads.ReportsFullPool = true;
                _store.HoldRenewals();
                break;
            case TermEnding.Resignation:
                _store.RenewNow();
                nodes.ForEach(node => Task.Run(() => node.Standby = true));
                break;
            case TermEnding.Shutdown:
                _store.RenewNow();
                nodes.ForEach(node => node.StopAsync());
                break;
        }
    }

    private sealed class Service(Func<CancellationToken, Task> execute) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => execute(stoppingToken);
    }

    /// <summary>Ends all of its terms from one thread, as a session does. A backup renewal finds them lost.</summary>
    private sealed class FailingStore(IElectionStore store) : DelegatingStore(store.Kind)
    {
        private readonly ConcurrentQueue<(Candidacy Candidacy, Term Term)> _granted = new();
        private readonly TaskCompletionSource<RenewAnswer> _repaired = new();
        private volatile Task<RenewAnswer>? _reply;

        public override string Promise => store.Promise;

        internal override StoreCapabilities Capabilities => StoreCapabilities.Of(store) with
        {
            RenewBlocking = (terms, _) => terms.Select(_ => Task.FromResult(RenewAnswer.Lost)),
        };

        public void CloseSession()
        {
            foreach (var (candidacy, term) in _granted)
                candidacy.Disconnected(term);
        }

        public void LoseLeases()
        {
            _reply = Task.FromResult(RenewAnswer.Lost);
            RenewNow();
        }

        public void HoldRenewals()
        {
            _reply = _repaired.Task;
            RenewNow();
        }

        public void RenewNow()
        {
            foreach (var (candidacy, _) in _granted)
                candidacy.RenewNow();
        }

        public void Repair() => _repaired.SetResult(RenewAnswer.Lost);

        public override async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
        {
            var grant = await store.AcquireAsync(candidacy, cancellationToken);
            _granted.Enqueue((candidacy, grant.Term));
            return grant;
        }

        public override ValueTask<RenewAnswer> RenewAsync(
            Term term, TimeSpan leaseDuration, CancellationToken cancellationToken) =>
            _reply is { } reply ? new(reply) : store.RenewAsync(term, leaseDuration, cancellationToken);

        public override ValueTask DisposeAsync() => store.DisposeAsync();

        protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken) =>
            Task.FromResult<IElectionStore>(store);
    }

    private sealed class JumpingClock : TimeProvider
    {
        private long _offset;

        public void Jump(TimeSpan time) => Interlocked.Add(ref _offset, time.ToTicksOf(this));

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _offset);
    }

    /// <summary>The library's threads, except that the test decides whether the pool counts as full.</summary>
    private sealed class RealThreads(TimeProvider clock) : ElectionThreads
    {
        private readonly ProcessThreads _real = new(clock);

        public bool ReportsFullPool { get; set; }

        public override bool IsPoolFull => ReportsFullPool;

        public override void WatchDeadline(IDeadline deadline, TimeSpan checkInterval) =>
            _real.WatchDeadline(deadline, TimeSpan.FromMilliseconds(50));

        public override void Cancel(CancellationTokenSource source) => _real.Cancel(source);

        public override ConfiguredTaskAwaitable YieldAsync() => _real.YieldAsync();

        public override Task Start(Func<Task> work) => _real.Start(work);

        public override Task StartLongRunning(Func<Task> work) => _real.StartLongRunning(work);

        public override Task StartRenewals(Func<Task> renewals) => _real.StartRenewals(renewals);

        public override Task StartReport(Action report) => _real.StartReport(report);
    }
}
