using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace AspireElection.Tests.Simulation;

/// <summary>
/// Keeps the work that the current thread queues to the thread pool, so that the same thread can run it. The generic
/// host, <c>BackgroundService</c>, health checks and <c>CancelAsync</c> all bypass a synchronization context, and a
/// simulation that cannot see their pending work would advance its clock past it.
/// </summary>
/// <remarks>
/// .NET has no public hook for this. The thread gets a local queue, as every pool thread has, but one from which the
/// pool cannot steal. Work for the global queue, such as <c>ThreadPool.QueueUserWorkItem</c>, is not captured.
/// <c>SimulatedWorldTests</c> fails if a new runtime changes these internals.
/// </remarks>
internal sealed class PrivatePoolQueue : IDisposable
{
    private const BindingFlags Any =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static readonly Type Locals = RuntimeType("ThreadPoolWorkQueueThreadLocals");
    private static readonly FieldInfo LocalsOfThread = Field(Locals, "threadLocals");
    private static readonly Action<object, Thread> Dispatch =
        Method(RuntimeType("ThreadPoolWorkQueue"), "DispatchWorkItem").CreateDelegate<Action<object, Thread>>();

    private readonly object? _previous = LocalsOfThread.GetValue(null);
    private readonly ExecutionContext _context = ExecutionContext.Capture()!;
    private readonly Func<object?> _pop;

    [SuppressMessage("Usage", "CA1816", Justification = "The finalizer would pass abandoned work to the pool.")]
    public PrivatePoolQueue()
    {
        var locals = Activator.CreateInstance(Locals, Field(typeof(ThreadPool), "s_workQueue").GetValue(null))!;
        GC.SuppressFinalize(locals);
        var queue = Field(Locals, "workStealingQueue").GetValue(locals)!;
        Method(RuntimeType("ThreadPoolWorkQueue+WorkStealingQueueList"), "Remove").Invoke(null, [queue]);
        _pop = Method(queue.GetType(), "LocalPop").CreateDelegate<Func<object?>>(queue);
        LocalsOfThread.SetValue(null, locals);
    }

    /// <summary>Runs the newest work item, as a pool thread would. Returns false if there is none.</summary>
    public bool TryRunNext()
    {
        if (_pop() is not { } work)
            return false;
        // A work item clears the thread's execution and synchronization contexts, and this call restores both.
        ExecutionContext.Run(_context, static work => Dispatch(work!, Thread.CurrentThread), work);
        return true;
    }

    public void Dispose() => LocalsOfThread.SetValue(null, _previous);

    private static Type RuntimeType(string name) =>
        typeof(ThreadPool).Assembly.GetType($"System.Threading.{name}", throwOnError: true)!;

    private static FieldInfo Field(Type type, string name) =>
        type.GetField(name, Any) ?? throw new MissingFieldException(type.Name, name);

    private static MethodInfo Method(Type type, string name) =>
        type.GetMethod(name, Any) ?? throw new MissingMethodException(type.Name, name);
}
