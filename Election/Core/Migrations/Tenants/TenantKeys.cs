using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>Calls the source of one step. Callers share calls, because a key can come from a request.</summary>
/// <param name="step">The step.</param>
/// <param name="node">The context of the main election.</param>
/// <param name="onListed">Receives the keys of each call, whatever their times, before any wait ends.</param>
/// <param name="stopping">Canceled when the node stops.</param>
internal sealed class TenantKeys(
    TenantStep step, ElectionContext node, Action<IReadOnlySet<string>> onListed, CancellationToken stopping)
{
    public static readonly TimeSpan RefreshPeriod = TimeSpan.FromSeconds(5);

    /// <summary>The least time from the end of one call to the beginning of the next.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private static long s_lastMark;

    private readonly Lock _gate = new();
    private long _listedMark;
    private Call? _lastCall;
    private Task _source = Task.CompletedTask;
    private long? _endedAt;

    /// <summary>Raised after a call has succeeded.</summary>
    public event Action? Listed;

    /// <summary>The mark from the beginning of the last call that has succeeded, or 0.</summary>
    public long ListedMark => Volatile.Read(ref _listedMark);

    /// <summary>Orders calls and requests, which a clock cannot do for two that have the same timestamp.</summary>
    public static long CreateMark() => Interlocked.Increment(ref s_lastMark);

    /// <summary>Waits until a call has succeeded that began after a mark was created.</summary>
    /// <exception cref="InvalidOperationException">That call has failed.</exception>
    public async Task ListAfterAsync(long mark, CancellationToken cancellationToken)
    {
        if (ListedMark > mark)
            return;

        Call call;
        lock (_gate)
        {
            var canJoin = _lastCall is { Result.IsCompleted: false } && _lastCall.Mark > mark;
            if (!canJoin)
            {
                var previous = _lastCall?.Result ?? Task.CompletedTask;
                var next = _lastCall = new Call();
                next.Result = DetachedTask.Start(() => node.Threads.Start(() => CallAsync(next, previous)));
            }

            call = _lastCall!;
        }

        await node.Threads.Track(call.Result).WaitAsync(cancellationToken);
        stopping.ThrowIfCancellationRequested();
        if (call.Error is { } error)
        {
            throw new InvalidOperationException(
                $"The source of the tenants of {step.Name} failed: {UntrustedText.Line(error.Message)}", error);
        }
    }

    /// <summary>Whether the last call ended at least a refresh period ago.</summary>
    public bool IsDue()
    {
        lock (_gate)
            return _endedAt is not { } endedAt || node.Clock.GetElapsedTime(endedAt) >= RefreshPeriod;
    }

    private async Task CallAsync(Call call, Task previous)
    {
        await previous;
        var idleFor = _endedAt is { } endedAt ? node.Clock.GetElapsedTime(endedAt) : Pause;
        if (idleFor < Pause)
            await node.Clock.PauseAsync(Pause - idleFor, stopping);

        lock (_gate)
            call.Mark = CreateMark();

        try
        {
            stopping.ThrowIfCancellationRequested();
            if (!_source.IsCompleted)
                throw new TimeoutException("an earlier call ignores its cancellation token, and has not returned");

            using var untraced = Untraced.Start("tenants");
            onListed(await step.Source(node, started => _source = started, stopping));
            Volatile.Write(ref _listedMark, call.Mark);
            Listed?.Invoke();
        }
        catch (Exception exception)
        {
            call.Error = exception;
        }

        lock (_gate)
            _endedAt = node.Clock.GetTimestamp();
    }

    private sealed class Call
    {
        /// <summary>A call that has not begun serves every request.</summary>
        public long Mark { get; set; } = long.MaxValue;

        public Task Result { get; set; } = Task.CompletedTask;

        public Exception? Error { get; set; }
    }
}
