using System.Diagnostics;

namespace AspireElection.Timing;

/// <summary>
/// Starts what goes on for long without the context of whoever needs it first. Otherwise all that it does for days would hang below the
/// span in which it was started.
/// </summary>
internal static class Apart
{
    /// <summary>As a call, up to its first wait.</summary>
    public static Task Start(Func<Task> loop)
    {
        var span = Activity.Current;
        if (span is not null)
            Activity.Current = null;
        try
        {
            using var alone = ExecutionContext.IsFlowSuppressed() ? default : ExecutionContext.SuppressFlow();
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
