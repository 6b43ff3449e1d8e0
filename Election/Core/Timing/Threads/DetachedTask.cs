using System.Diagnostics;

namespace AspireElection.Timing;

/// <summary>
/// Starts a long-running task without the caller's execution context. Otherwise everything that it does for days would
/// be traced under the span that happened to start it.
/// </summary>
internal static class DetachedTask
{
    /// <summary>Runs the function synchronously up to its first await.</summary>
    public static TTask Start<TTask>(Func<TTask> loop)
        where TTask : Task
    {
        var span = Activity.Current;
        if (span is not null)
            Activity.Current = null;
        try
        {
            using var suppressed = ExecutionContext.IsFlowSuppressed() ? default : ExecutionContext.SuppressFlow();
            using var detached = CallerContext.Leave();
            return loop();
        }
        finally
        {
            if (span is not null)
                Activity.Current = span;
        }
    }
}
