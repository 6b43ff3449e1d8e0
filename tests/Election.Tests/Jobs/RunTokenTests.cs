using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs;

/// <summary>What runs leave on their token is freed, unless it stops work that is still running.</summary>
public sealed class RunTokenTests : IAsyncDisposable
{
    private const int Runs = 30;

    private readonly InProcessStore _store = new();
    private readonly ConcurrentQueue<WeakReference> _buffers = [];
    private int _runs;
    private int _stopped;

    private event Action? MessageReceived;

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_callbacks_of_ended_runs_are_freed_and_not_called(bool isPartitioned)
    {
        await using var replica = await RunAsync((_, token) => Leak(token), isPartitioned);

        Assert.InRange(_buffers.Count(buffer => buffer.IsAlive), 0, 7);
        Assert.Equal(0, _stopped);
        Assert.Single(replica.Log, IsLeakWarning);
    }

    [Fact]
    public async Task Runs_that_leave_no_callback_share_their_token()
    {
        ConcurrentDictionary<CancellationToken, int> tokens = [];

        await using var replica = await RunAsync((run, token) =>
        {
            using var registration = token.Register(OnStopped);
            tokens[token] = run;
        });

        Assert.Single(tokens);
        Assert.DoesNotContain(replica.Log, IsLeakWarning);
    }

    [Theory]
    [InlineData("loop")]
    [InlineData("timer")]
    public async Task Work_that_each_run_leaves_lasts_until_the_term_ends(string kind)
    {
        await using var replica = await RunAsync((run, token) =>
        {
            if (kind == "loop")
                _ = LoopAsync(token);
            else
                StartTimer(token);
        });
        Assert.Equal(0, _stopped);

        await replica.Host.StopAsync();

        await Poll.UntilAsync(() => _stopped == Runs, "the work of all runs has stopped");
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(Runs / 2, false)]
    [InlineData(Runs, true)]
    public async Task A_subscription_that_only_a_callback_ends_is_ended_with_the_term(int subscriber, bool othersLeak)
    {
        await using var replica = await RunAsync((run, token) =>
        {
            if (run == subscriber)
                Subscribe(token);
            else if (othersLeak)
                Leak(token);
        });
        Assert.NotNull(MessageReceived);

        await replica.Host.StopAsync();

        Assert.Null(MessageReceived);
    }

    [Fact]
    public async Task A_subscription_that_replaces_broken_ones_is_ended_with_the_term()
    {
        await using var replica = await RunAsync((run, token) =>
        {
            if (run > Runs / 2)
                return;

            MessageReceived = null;
            Action handler = () => _ = run;
            MessageReceived += handler;
            token.Register(() => MessageReceived -= handler);
        });
        Assert.NotNull(MessageReceived);

        await replica.Host.StopAsync();

        Assert.Null(MessageReceived);
    }

    private static bool IsLeakWarning(string line) => line.Contains("have left callbacks", StringComparison.Ordinal);

    private void OnStopped() => Interlocked.Increment(ref _stopped);

    private void Leak(CancellationToken token)
    {
        var buffer = new byte[1000];
        _buffers.Enqueue(new(buffer));
        CancellationTokenSource.CreateLinkedTokenSource(token).Token.Register(_ => OnStopped(), buffer);
    }

    private async Task LoopAsync(CancellationToken token)
    {
        await Task.Delay(TimeSpan.FromHours(1), Poll.Clock, token).ContinueWith(_ => { }, TaskScheduler.Default);
        OnStopped();
    }

    private void StartTimer(CancellationToken token)
    {
        var timer = new Timer(_ => { }, null, TimeSpan.FromHours(1), TimeSpan.FromHours(1));
        token.Register(() =>
        {
            timer.Dispose();
            OnStopped();
        });
    }

    private void Subscribe(CancellationToken token)
    {
        MessageReceived += OnStopped;
        token.Register(() => MessageReceived -= OnStopped);
    }

    /// <summary>Returns after all runs and a garbage collection, in the same term.</summary>
    private async Task<Replica> RunAsync(Action<int, CancellationToken> body, bool isPartitioned = false)
    {
        var schedule = JobSchedule.Every(TimeSpan.FromMilliseconds(1));
        var hasRunAll = false;
        var replica = await new Replica("one", _store, election => _ = isPartitioned
            ? election.AddPartitionedJob("job", schedule, 1, RunOnceAsync)
            : election.AddLeaderJob("job", schedule, RunOnceAsync)).LeadAsync();
        await Poll.UntilAsync(() => Volatile.Read(ref hasRunAll), "all runs have started");
        GC.Collect();
        return replica;

        async Task RunOnceAsync(JobContext context, CancellationToken token)
        {
            body(++_runs, token);
            if (_runs < Runs)
                return;

            Volatile.Write(ref hasRunAll, true);
            await Task.Delay(Timeout.InfiniteTimeSpan, Poll.Clock, token);
        }
    }
}
