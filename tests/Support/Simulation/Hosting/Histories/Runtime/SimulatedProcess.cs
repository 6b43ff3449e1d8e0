using System.Runtime.InteropServices;
using AspireElection.Timing;

namespace AspireElection.Tests.Hosting.Histories;

internal enum Ending
{
    MainReturned,
    ExitWasCalled,

    /// <summary>No handler has canceled the signal's default action.</summary>
    Signal,
    UnhandledException,
}

/// <summary>Delivers signals to one simulated process and ends it, as the .NET runtime does.</summary>
/// <remarks>
/// Code continues after <see cref="Exit"/> until its next <c>await</c>, so whatever observes a process must ignore one
/// that has ended.
/// </remarks>
/// <param name="onEnding">Called when the process ends, with the unhandled exception if there is one.</param>
internal sealed class SimulatedProcess(Action<Ending, Exception?> onEnding) : ElectionProcess
{
    private readonly List<SignalHandler> _signalHandlers = [];
    private Func<Exception, Task>? _onCrash;
    private bool _hasEnded;

    public override int ExitCode { get; set; }

    public override void Exit() => End(Ending.ExitWasCalled);

    public override IDisposable HandleSignal(PosixSignal signal, Func<PosixSignalContext, Task> handler)
    {
        var registration = new SignalHandler(signal, handler);
        _signalHandlers.Add(registration);
        return new Undo(() => _signalHandlers.Remove(registration));
    }

    public override void HandleCrash(Func<Exception, Task> handler) => _onCrash = handler;

    public async Task RunAsync(Func<Task> main)
    {
        try
        {
            await main();
            End(Ending.MainReturned);
        }
        catch (Exception exception)
        {
            await (_onCrash?.Invoke(exception) ?? Task.CompletedTask);
            End(Ending.UnhandledException, exception);
        }
    }

    /// <summary>Calls the handlers, beginning with the latest.</summary>
    public async Task DeliverAsync(PosixSignal signal)
    {
        var context = new PosixSignalContext(signal);
        foreach (var handler in _signalHandlers.Where(handler => handler.Signal == signal).Reverse().ToList())
            await handler.Handle(context);

        if (!context.Cancel)
            End(Ending.Signal);
    }

    private void End(Ending ending, Exception? exception = null)
    {
        if (_hasEnded)
            return;

        _hasEnded = true;
        onEnding(ending, exception);
    }

    private sealed record SignalHandler(PosixSignal Signal, Func<PosixSignalContext, Task> Handle);
}
