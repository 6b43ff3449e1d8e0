using System.Runtime.InteropServices;
using AspireElection.Timing;

namespace AspireElection;

// A request to stop ends every wait of the application with an exception, so that its finally blocks run. If nothing
// catches that exception, the process exits in order instead of crashing. It has not done its work, so its exit code
// stops the script that runs it.
internal sealed partial class NodeLifetime
{
    private int _earlyWaits;
    private int _endedEarlyWaits;
    private int _signalExitCode;

    /// <summary>Runs an application's explicit wait, and cancels it when the node or its host is to stop.</summary>
    public async Task WaitAsync(Func<CancellationToken, Task> wait, CancellationToken cancellationToken)
    {
        using var signals = HandleSignals();
        using var early = BeginEarlyWait();
        using var nodeStops = Context.Threads.Isolate(candidate.Stopping);
        using var hostStops = new CancellationTokenSource(Timeout.InfiniteTimeSpan, Context.Clock);
        using var whenHostStops = Host.ApplicationStopping.UnsafeRegister(_ => hostStops.CancelAfter(GetGrace()), null);
        using var end =
            CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, nodeStops.Token, hostStops.Token);
        // Ahead of the host, nothing else would stop what the wait starts, or the application that continues after it.
        var abandoned = early is null ? default : Host.ApplicationStopping;
        try
        {
            abandoned.ThrowIfCancellationRequested();
            await wait(end.Token);
            abandoned.ThrowIfCancellationRequested();
        }
        catch (OperationCanceledException) when (Host.IsStopRequested)
        {
            if (Host.IsPending)
                await StopWithoutHostAsync();

            // A caller can recognize the cancellation of a token that it has passed.
            var cause = cancellationToken.IsCancellationRequested ? cancellationToken : Host.ApplicationStopping;
            throw Interrupt(isWorkDone: false, cause);
        }
    }

    /// <summary>Counts a wait ahead of the host, until the result is disposed. Null if there is no such host.</summary>
    public IDisposable? BeginEarlyWait()
    {
        if (!Host.IsPending)
            return null;

        Host.OnEarlyWork?.Invoke();
        Interlocked.Increment(ref _earlyWaits);
        Change(static state => state.Phase == NodePhase.Overdue ? state with { Phase = NodePhase.AheadOfHost } : state);
        return new Undo(() => _ = DetachedTask.Start(EndEarlyWaitAsync));
    }

    /// <summary>Returns the exception with which a wait ends because the application is stopping.</summary>
    public OperationCanceledException Interrupt(bool isWorkDone, CancellationToken cancellationToken)
    {
        // After the start, catching the exception is a part of a regular shutdown, as in a hosted service.
        if (Host.IsPending && !isWorkDone)
            SetInterruptedCode();

        Context.Runtime.Process.HandleCrash(OnCrashAsync);
        return new InterruptedException(isWorkDone, cancellationToken);
    }

    /// <summary>Lets a signal end a wait and choose the exit code, until the result is disposed.</summary>
    public IDisposable? HandleSignals()
    {
        if (!Host.Exists)
            return null;

        IDisposable[] handlers =
        [
            HandleSignal(PosixSignal.SIGTERM, exitCode: 143),
            HandleSignal(PosixSignal.SIGINT, exitCode: 130),
            HandleSignal(PosixSignal.SIGQUIT, exitCode: 131),
        ];
        return new Undo(() => Array.ForEach(handlers, handler => handler.Dispose()));
    }

    /// <summary>A job may stop its host as its last action, and a wait for it must still see its success.</summary>
    private TimeSpan GetGrace() =>
        OwnCaller is { Kind: not CodeKind.Loop } ? Context.Times.DrainLimit + Context.Times.RetryPeriod : TimeSpan.Zero;

    private async Task StopWithoutHostAsync()
    {
        Host.OnStopping();
        await StopAsync().CompletesWithinAsync(Host.ShutdownLimit, Context.Clock);
        Host.OnStopped();
    }

    private async Task EndEarlyWaitAsync()
    {
        var number = Interlocked.Increment(ref _endedEarlyWaits);
        // A job outlasts a wait that was canceled, and a preemption would interrupt it.
        do
        {
            await Context.Clock.PauseAsync(Context.Times.LeaseDuration, candidate.Stopping);
        }
        while (MayBecomeOverdue() && candidate.Workload!.IsBusy);

        Change(state => MayBecomeOverdue() ? state.Reach(NodePhase.Overdue) : state);

        bool MayBecomeOverdue() => State.Phase == NodePhase.AheadOfHost && Volatile.Read(ref _earlyWaits) == number;
    }

    private IDisposable HandleSignal(PosixSignal signal, int exitCode) =>
        Context.Runtime.Process.HandleSignal(signal, context => OnSignalAsync(context, exitCode));

    private Task OnSignalAsync(PosixSignalContext signal, int exitCode)
    {
        Volatile.Write(ref _signalExitCode, exitCode);
        if (Host.HasBegunToStart)
            return Task.CompletedTask;

        signal.Cancel = true;
        // The application may catch the interruption, and return.
        SetInterruptedCode();
        Context.Runtime.Process.HandleCrash(OnCrashAsync);
        Host.StopApplication();
        // If its console is closed, Windows ends the process when the handler returns.
        return StopAsync();
    }

    private async Task OnCrashAsync(Exception exception)
    {
        var cause = exception.GetBaseException();
        // An application that catches the interruption and continues gets another cancellation from its host's start.
        var followsSignal = Volatile.Read(ref _signalExitCode) != 0 && cause is OperationCanceledException;
        if (cause is not InterruptedException && !followsSignal)
            return;

        if (!Host.Disposed.IsCompleted)
            await Task.WhenAny(Host.ShutDownAsync!());

        if (cause is not InterruptedException { IsWorkDone: true })
            SetInterruptedCode();

        Context.Runtime.Process.Exit();
    }

    private void SetInterruptedCode()
    {
        var signalExitCode = Volatile.Read(ref _signalExitCode);
        if (signalExitCode == 0)
            SetFailureCode();
        else
            Context.Runtime.Process.ExitCode = signalExitCode;
    }

    private sealed class InterruptedException(bool isWorkDone, CancellationToken cancellationToken)
        : OperationCanceledException("The application was stopped while it was waiting.", cancellationToken)
    {
        public bool IsWorkDone => isWorkDone;

        /// <summary>The host logs the exception that ends its start, and an ordinary stop is no defect.</summary>
        public override string? StackTrace => null;
    }
}
