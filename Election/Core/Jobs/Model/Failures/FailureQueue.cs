using System.Diagnostics.CodeAnalysis;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Jobs;

/// <summary>
/// Passes a node's failed runs to the application's callbacks, one at a time. No scheduler or term waits for a call.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and late calls read its token.")]
internal sealed class FailureQueue(
    ElectionContext context, IServiceScopeFactory scopes, IReadOnlyList<FailureCallback> callbacks)
{
    /// <summary>All partitions of an election can fail together, and again before the callbacks catch up.</summary>
    public const int Capacity = 10_000;

    /// <summary>A call that ignores its token can keep a thread, so further calls wait behind this many.</summary>
    private const int MaxOverdueCalls = 16;

    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxWaitAtStop = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _overdueCalls = [];

    // A failure stays in the queue until its calls have ended, so the loop runs exactly while the queue is not empty.
    private readonly Queue<RunFailure> _failures = new();
    private Task _loop = Task.CompletedTask;
    private bool _hasOverflowed;
    private bool _isStopped;

    /// <summary>The number of failures whose calls have yet to end.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _isStopped ? 0 : _failures.Count;
        }
    }

    public void Add(RunFailure failure)
    {
        lock (_gate)
        {
            if (_isStopped)
                return;

            if (_failures.Count < Capacity)
            {
                _failures.Enqueue(failure);
                if (_failures.Count == 1)
                    _loop = DetachedTask.Start(() => context.Threads.Start(RunAsync));

                return;
            }

            if (_hasOverflowed)
                return;

            _hasOverflowed = true;
        }

        FailureLog.QueueFull(context.Logger, context.Election, Capacity);
    }

    /// <summary>Waits briefly for the remaining calls, and then stops.</summary>
    public async Task StopAsync(CancellationToken shutdownTimeout)
    {
        Task loop;
        lock (_gate)
            loop = _loop;

        await loop.CompletesWithinAsync(MaxWaitAtStop, context.Clock, shutdownTimeout);
        Stop();
    }

    /// <summary>Cancels the current call, and starts no other. Idempotent.</summary>
    public void Stop()
    {
        int remaining;
        lock (_gate)
        {
            if (_isStopped)
                return;

            _isStopped = true;
            remaining = _failures.Count;
        }

        _stopping.Cancel();
        if (remaining > 0)
            FailureLog.Abandoned(context.Logger, context.Election, remaining);
    }

    private async Task RunAsync()
    {
        for (var failure = Peek(); failure is not null; failure = MoveNext())
        {
            var isOwn = failure.ClaimAsync is null || await failure.ClaimAsync(_stopping.Token);
            foreach (var callback in isOwn ? callbacks : [])
                await SuperviseAsync(callback, failure);
        }
    }

    private RunFailure Peek()
    {
        lock (_gate)
            return _failures.Peek();
    }

    private RunFailure? MoveNext()
    {
        lock (_gate)
        {
            _failures.Dequeue();
            _hasOverflowed &= _failures.Count > 0;
            return _isStopped || _failures.Count == 0 ? null : _failures.Peek();
        }
    }

    private async Task SuperviseAsync(FailureCallback callback, RunFailure failure)
    {
        _overdueCalls.RemoveAll(call => call.IsCompleted);
        if (_overdueCalls.Count >= MaxOverdueCalls)
            await Task.WhenAny(_overdueCalls);

        if (_stopping.IsCancellationRequested)
            return;

        // It is not disposed, because its cancellation is asynchronous and an overdue call still uses the token.
        var cancellation = new CancellationTokenSource();
        try
        {
            var call = context.Threads.StartLongRunning(() => CallAsync(callback, failure, cancellation.Token));
            if (await call.CompletesWithinAsync(TimeLimit, context.Clock, _stopping.Token))
            {
                await call;
                return;
            }

            context.Threads.Cancel(cancellation);
            _overdueCalls.Add(call);
            if (!_stopping.IsCancellationRequested)
                Log(failure, new TimeoutException($"The callback has not ended within {TimeLimit.TotalSeconds} s."));
        }
        catch (Exception exception)
        {
            // The process may be unable to start a thread, which must not end the loop.
            Log(failure, exception);
        }
    }

    private async Task CallAsync(FailureCallback callback, RunFailure failure, CancellationToken token)
    {
        try
        {
            await using var scope = scopes.CreateAsyncScope();
            await NestedTask.AwaitAsync(callback.InvokeAsync(failure.ToFailedRun(scope.ServiceProvider), token));
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            // The reason for the cancellation is already logged.
        }
        catch (Exception exception)
        {
            Log(failure, exception);
        }
    }

    private void Log(RunFailure failure, Exception exception)
    {
        var partition = failure.Key is null ? "" : $" (partition '{UntrustedText.Line(failure.Key)}')";
        var job = $"'{failure.Job}'{partition}";
        FailureLog.CallbackFailed(context.Logger, context.Election, job, failure.Time, exception);
    }
}
