using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Jobs;

internal enum ServicePhase
{
    Create,
    Starting,
    Start,
    Started,
    Stopping,
    Stop,
    Stopped,
    Dispose,
}

/// <summary>
/// One instance of a hosted service, with the lifecycle calls of the generic host. Each phase waits until the
/// supervisor allows it.
/// </summary>
/// <remarks>
/// The token of the start phases means "stop now", and <see cref="BackgroundService"/> links its stopping token to it.
/// It is canceled if the start fails or is aborted, the lease is lost or the drain limit passes, and otherwise after
/// the disposal. The token of the stop phases means "stop waiting for cleanup", and is canceled only at the drain
/// limit. The process outlives the instance, so the stop phases follow every start that was called, even a failed one.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and other threads cancel it.")]
internal sealed class ServiceInstance(ServiceDefinition definition, TermContext term)
{
    /// <summary>A service that only subscribes to something has returned within this time.</summary>
    private static readonly TimeSpan SubscriptionTime = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource[] _allowed = PerPhase(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource[] _completed = PerPhase(TaskCreationOptions.None);
    private readonly TaskCompletionSource _stopRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _start = new();
    private readonly List<Exception> _errors = [];
    private IHostedService? _service;
    private Task? _earlierWork;
    private bool _isShared;
    private bool _hasStarted;
    private volatile bool _isEndedByStopAsync;

    /// <summary>Whether the start waits for the instance of an earlier term, which may never end.</summary>
    public bool MayStall { get; init; }

    /// <summary>Called when <see cref="ReturnedAt"/> or <see cref="LacksDeclaration"/> has been set.</summary>
    public Action? OnChanged { get; init; }

    /// <summary>Whether a start phase of the application's service was called.</summary>
    public bool WasCalled { get; private set; }

    /// <summary>When <c>ExecuteAsync</c> returned by itself and left the instance alive, or null.</summary>
    public DateTimeOffset? ReturnedAt { get; private set; }

    /// <summary>
    /// Whether the instance has started, and neither a running <c>ExecuteAsync</c> nor a declaration shows when its
    /// work ends.
    /// </summary>
    public bool LacksDeclaration { get; private set; }

    public bool IsStopping => _stopRequested.Task.IsCompleted || term.IsEnding;

    private ElectionThreads Threads => term.Election.Threads;

    private IHostedLifecycleService? Lifecycle => _service as IHostedLifecycleService;

    /// <summary>The task of <c>ExecuteAsync</c>. Until it has started, a singleton may have its previous one.</summary>
    private Task? ExecuteTask =>
        _service is BackgroundService { ExecuteTask: { } work } && (_hasStarted || work != _earlierWork) ? work : null;

    /// <summary>Allows a phase and all earlier ones. Completes when that phase has ended or was skipped.</summary>
    public Task AdvanceAsync(ServicePhase phase)
    {
        if (phase >= ServicePhase.Stopping)
            RequestStop();
        SetThrough(_allowed, phase);
        return _completed[(int)phase].Task;
    }

    public void CompleteAllPhases() => SetThrough(_completed, ServicePhase.Dispose);

    /// <summary>Runs the whole lifecycle until the service is stopped. Throws if it failed.</summary>
    /// <param name="report">Receives null when the service has started, and the reason as soon as it is down.</param>
    public async Task RunAsync(Action<string?> report)
    {
        var tokenCanceled = _start.AfterCallbacksAsync();
        // Another node may already lead, so this cannot wait for StopAsync, which needs the thread pool. Each service
        // is canceled separately, because its callbacks may block.
        using var whenLost = Threads.Forward(_start, term.Leadership.Ended);
        using var whenResigning = term.Stopping.UnsafeRegister(_ => RequestStop(), null);
        await using var scope = definition.Scopes?.CreateAsyncScope();
        await CollectAsync(() => StartAsync(scope?.ServiceProvider));
        SetThrough(_completed, ServicePhase.Started);
        if (_errors.Count == 0)
        {
            report(null);
            await WaitForEndAsync();
        }

        var wasStopped = IsStopping;
        if (!wasStopped)
            report((_errors.FirstOrDefault() ?? ExecuteTask?.Exception?.InnerException)?.Message ?? "it has ended");
        // A service that has failed stops alone, and one that was never called is only disposed.
        if (!wasStopped || !WasCalled)
            SetThrough(_allowed, ServicePhase.Dispose);
        await StopAsync();
        // Another thread may still be canceling the sources that the service has linked to its token.
        await tokenCanceled;
        var isCancellationExpected = wasStopped || _errors.Count > 0;
        if (ExecuteTask is { } work && !(work.IsCanceled && isCancellationExpected))
            await CollectAsync(() => work);
        var errors = _errors.Where(error => !wasStopped || error is not OperationCanceledException).Distinct().ToList();
        if (errors.Count > 0)
            ExceptionDispatchInfo.Throw(errors is [var only] ? only : new AggregateException(errors));
    }

    private static TaskCompletionSource[] PerPhase(TaskCreationOptions options) =>
        [.. Enum.GetValues<ServicePhase>().Select(_ => new TaskCompletionSource(options))];

    private static void SetThrough(TaskCompletionSource[] phases, ServicePhase last)
    {
        foreach (var phase in phases.AsSpan(..((int)last + 1)))
            phase.TrySetResult();
    }

    private void RequestStop()
    {
        if (_stopRequested.TrySetResult() && !_isEndedByStopAsync)
            Threads.Cancel(_start);
    }

    private async Task StartAsync(IServiceProvider? scope)
    {
        using var timeout = new CancellationTokenSource(definition.Host.StartupTimeout, term.Election.Clock);
        await using var whenTimedOut = Threads.Forward(_start, timeout.Token);
        var token = _start.Token;
        await CallAsync(ServicePhase.Create, () =>
        {
            PartitionScope.Enter(scope, term.Partition);
            (_service, _isShared) = definition.Create(
                new(term.Leadership, term.Context.Ledger) { Services = scope, Partition = term.Partition });
            _earlierWork = (_service as BackgroundService)?.ExecuteTask;
            return Task.CompletedTask;
        });
        await CallAsync(ServicePhase.Starting, Lifecycle is null ? null : () => Lifecycle.StartingAsync(token));
        await CallAsync(ServicePhase.Start, () => StartServiceAsync(token));
        await CallAsync(ServicePhase.Started, Lifecycle is null ? null : () => Lifecycle.StartedAsync(token));
        // As in the host, StopAsync ends a service that has started.
        _isEndedByStopAsync = true;

        // The calls get a dedicated thread, because they may block and lease renewals need the thread pool.
        async Task CallAsync(ServicePhase phase, Func<Task>? call)
        {
            await _allowed[(int)phase].Task;
            await (call is null ? Task.CompletedTask : Threads.StartLongRunning(async () =>
            {
                if (IsStopping || token.IsCancellationRequested)
                    throw new OperationCanceledException(token);
                WasCalled |= phase != ServicePhase.Create;
                term.Leadership.PoolUsage.Track();
                await call();
            }));
            if (phase != ServicePhase.Started)
                _completed[(int)phase].TrySetResult();
        }
    }

    private async Task StartServiceAsync(CancellationToken token)
    {
        await _service!.StartAsync(token);
        _hasStarted = true;
        if (ExecuteTask is { } work)
            _ = ReportReturnAsync(work);
        else
            OnEndUnobservable();
    }

    /// <summary>Only its age distinguishes a loop that has ended from a service that has subscribed.</summary>
    private async Task ReportReturnAsync(Task work)
    {
        var age = new ElapsedTime(term);
        await Task.WhenAny(work);
        // A loop may also observe ApplicationStopping, which is canceled before the service is stopped.
        var wasStopped = IsStopping || _start.IsCancellationRequested || term.Election.Host.IsStopRequested;
        if (!work.IsCompletedSuccessfully || wasStopped)
            return;

        ReturnedAt = term.Clock.GetUtcNow();
        OnEndUnobservable();
        var lasted = age.Value;
        if (lasted > SubscriptionTime)
            JobLog.ServiceLoopEnded(term.Logger, term.Context.Main.Election, definition.Name, lasted.TotalSeconds);
    }

    private void OnEndUnobservable()
    {
        LacksDeclaration = definition.StartsOncePerProcess is null;
        OnChanged?.Invoke();
        if (!LacksDeclaration)
            return;

        var election = term.Context.Main.Election;
        ServiceLog.ReturnedUndeclared(term.Logger, election, definition.Name, definition.DeclarationAdvice);
    }

    /// <summary>Waits until the service is to stop, or needs a restart.</summary>
    private async Task WaitForEndAsync()
    {
        if (ExecuteTask is not { } work ||
            (await Task.WhenAny(work, _stopRequested.Task) == work && work.IsCompletedSuccessfully))
            await _stopRequested.Task;
    }

    /// <summary>Stops and disposes the service. As in the host, a call that throws does not prevent the next.</summary>
    private async Task StopAsync()
    {
        var drainLimit = term.Election.Times.DrainLimit;
        // The cleanup gets this time after a lost lease too, because many services stop nothing with a canceled token.
        using var limit = new CancellationTokenSource(drainLimit, term.Election.Clock);
        // The handover waits for ExecuteAsync, even if an overridden StopAsync never calls the base class.
        await using var whenLimitReached = Threads.Forward(_start, limit.Token);
        using var cleanup = Threads.Isolate(limit.Token);
        // StopAsync may wait for work that only this token ends.
        if (!_isEndedByStopAsync)
            await Threads.CancelAsync(_start);

        if (WasCalled)
        {
            var token = cleanup.Token;
            await CallAsync(ServicePhase.Stopping, Lifecycle is null ? null : () => Lifecycle.StoppingAsync(token));
            await CallAsync(ServicePhase.Stop, () => _service!.StopAsync(token));
            await CallAsync(ServicePhase.Stopped, Lifecycle is null ? null : () => Lifecycle.StoppedAsync(token));
        }

        // An ExecuteAsync that ignores its token is awaited, so that the service never runs twice in this process.
        if (ExecuteTask is { IsCompleted: false } work)
        {
            await Threads.CancelAsync(_start);
            await Task.WhenAny(work);
        }

        await CallAsync(ServicePhase.Dispose, () => new Disposal(_isShared ? null : _service).DisposeAsync().AsTask());
        // The generic host leaves a loop on the token of StartAsync to the process exit, but the lease moves earlier.
        await Threads.CancelAsync(_start);

        async Task CallAsync(ServicePhase phase, Func<Task>? call)
        {
            await _allowed[(int)phase].Task;
            // Few services expect a stop in this state. It must neither block the restart nor hide the start's error.
            var followsIncompleteStart = WasCalled && !_hasStarted;
            try
            {
                var abandon = followsIncompleteStart ? cleanup.Token : CancellationToken.None;
                // A service cancels its own tokens in these calls, and their callbacks must not fill the thread pool.
                if (call is not null)
                    await Threads.StartLongRunning(() => call().WaitAsync(abandon));
            }
            catch (Exception error) when (followsIncompleteStart)
            {
                JobLog.IncompleteStartNotStopped(term.Logger, term.Context.Main.Election, definition.Name, error);
            }
            catch (OperationCanceledException error) when (limit.IsCancellationRequested)
            {
                var message = FormattableString.Invariant(
                    $"The service did not stop within the drain limit of {drainLimit.TotalSeconds} s.");
                _errors.Add(new TimeoutException(message, error));
            }
            catch (Exception error)
            {
                _errors.Add(error);
            }

            SetThrough(_completed, phase);
        }
    }

    private async Task CollectAsync(Func<Task> call)
    {
        try
        {
            await call();
        }
        catch (Exception error)
        {
            _errors.Add(error);
        }
    }
}
