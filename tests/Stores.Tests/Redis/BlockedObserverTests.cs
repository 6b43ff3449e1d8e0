using System.Diagnostics;
using System.Diagnostics.Metrics;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Redis;

/// <summary>The store reports the end of a term although a logger or a listener blocks.</summary>
public sealed class BlockedObserverTests(RedisServer server) : RedisTests(server)
{
    [Fact]
    public async Task A_closed_connection_ends_the_term_while_the_warning_about_its_subscription_blocks()
    {
        var (dedicated, admin) = await StartDedicatedServerAsync();
        await admin.ExecuteAsync("ACL", "SETUSER", "default", "resetchannels", "&*:news", "&*:turn:*", "&__Book*");
        var store = await StoreAsync(dedicated.ConnectionString);
        var logger = new BlockingLogger();
        await using var leader = new Candidate(Election, store, CreateOptions(), logger);
        using var gate = logger.Gate;
        var held = await leader.UntilLeadingAsync().WaitAsync(WaitTimeout);
        await Until(() => gate.HasBlocked, "the refused subscription is logged");

        await admin.ExecuteAsync("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");

        await Until(() => held.Lost.IsCancellationRequested, "the leader's work is canceled");
    }

    [Fact]
    public async Task A_reset_connection_ends_the_term_while_a_listener_of_the_exception_metric_blocks()
    {
        await using var proxy = new CountingProxy(Server.Port);
        var store = await StoreAsync($"127.0.0.1:{proxy.Port},password={Server.Password}");
        await using var leader = new Candidate(Election, store, CreateOptions());
        var held = await leader.UntilLeadingAsync().WaitAsync(WaitTimeout);
        await using var follower = new Candidate(Election, await StoreAsync(), CreateOptions("node-2"));
        await follower.StartAsync();
        await Admin.Multiplexer.UntilSeenConnectedAsync(Election, held.Token);
        using var gate = new Gate();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "dotnet.exceptions")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (_, _, _, _) => gate.BlockIf(Thread.CurrentThread.Name == "leader's connection"));
        listener.Start();

        proxy.Refuse();

        await Until(() => held.Lost.IsCancellationRequested, "the leader's work is canceled");
        proxy.Heal();
    }

    [Fact]
    public async Task A_renewal_reports_a_lost_lease_although_a_trace_listener_blocks_after_it_was_sent()
    {
        var (dedicated, admin) = await StartDedicatedServerAsync();
        var store = await WarmStoreAsync(dedicated.ConnectionString);
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await admin.KeyDeleteAsync(Key("seat"));
        await admin.ExecuteAsync("CLIENT", "PAUSE", 60_000, "WRITE");
        var isThisTest = new AsyncLocal<bool> { Value = true };
        var renewal = store.RenewAsync(grant.Term, LongLease, TestCancellation).AsTask();
        isThisTest.Value = false;
        using var gate = new Gate();
        using var listener = new ActivityListener();
        listener.ShouldListenTo = source => source.Name.Length == 0;
        listener.ActivityStopped = _ => gate.BlockIf(isThisTest.Value);
        ActivitySource.AddActivityListener(listener);

        await admin.ExecuteAsync("CLIENT", "UNPAUSE");

        Assert.Equal(RenewAnswer.Lost, await renewal.WaitAsync(WaitTimeout));
    }

    private static ElectionOptions CreateOptions(string node = "node-1") =>
        new() { NodeId = node, LeaseDuration = LongLease, FailoverOnDisconnect = true };

    /// <summary>Blocks its callers until it is disposed.</summary>
    private sealed class Gate : IDisposable
    {
        private readonly TaskCompletionSource _opened = new();
        private volatile bool _hasBlocked;

        public bool HasBlocked => _hasBlocked;

        public void BlockIf(bool condition)
        {
            if (!condition)
                return;

            _hasBlocked = true;
            _opened.Task.Wait();
        }

        public void Dispose() => _opened.TrySetResult();
    }

    private sealed class BlockingLogger : ILogger
    {
        public Gate Gate { get; } = new();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter) => Gate.BlockIf(eventId.Name == "CannotReplace");
    }
}
