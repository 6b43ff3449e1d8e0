using System.Runtime.InteropServices;

namespace AspireElection.Timing;

/// <summary>
/// The signals and the exit of the process that runs an election. The simulation replaces it, because it runs many
/// nodes in one process.
/// </summary>
internal abstract class ElectionProcess
{
    /// <summary>The current process of the operating system.</summary>
    public static ElectionProcess Default { get; } = new CurrentProcess();

    /// <summary>The code with which the process exits, unless its <c>Main</c> returns one.</summary>
    public abstract int ExitCode { get; set; }

    /// <summary>Ends the process with <see cref="ExitCode"/>, without running its <c>finally</c> blocks.</summary>
    public abstract void Exit();

    /// <summary>
    /// Calls the handler for each such signal, until the result is disposed. Earlier handlers and the signal's default
    /// action wait for the handler's task.
    /// </summary>
    public abstract IDisposable HandleSignal(PosixSignal signal, Func<PosixSignalContext, Task> handler);

    /// <summary>
    /// Sets the handler for which an unhandled exception waits before it crashes the process. It replaces the previous
    /// one, so that a process that runs many hosts does not keep them all.
    /// </summary>
    public abstract void HandleCrash(Func<Exception, Task> handler);

#pragma warning disable RS0030 // This is the only place that uses the ambient process; everything else receives it.
    private sealed class CurrentProcess : ElectionProcess
    {
        private Func<Exception, Task>? _onCrash;

        public override int ExitCode
        {
            get => Environment.ExitCode;
            set => Environment.ExitCode = value;
        }

        public override void Exit() => Environment.Exit(ExitCode);

        public override IDisposable HandleSignal(PosixSignal signal, Func<PosixSignalContext, Task> handler) =>
            PosixSignalRegistration.Create(signal, context => handler(context).GetAwaiter().GetResult());

        public override void HandleCrash(Func<Exception, Task> handler)
        {
            if (Interlocked.Exchange(ref _onCrash, handler) is null)
                AppDomain.CurrentDomain.UnhandledException += OnCrash;
        }

        private void OnCrash(object sender, UnhandledExceptionEventArgs crash) =>
            _onCrash!((Exception)crash.ExceptionObject).GetAwaiter().GetResult();
    }
#pragma warning restore RS0030
}
