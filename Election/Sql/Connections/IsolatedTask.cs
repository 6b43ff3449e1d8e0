using System.Diagnostics;

namespace AspireElection.Stores.Sql;

/// <summary>
/// Runs database work on another thread without the caller's execution context, so that a driver that blocks cannot
/// delay the caller, and an ambient <c>TransactionScope</c> does not enlist the connection.
/// </summary>
internal static class IsolatedTask
{
    public static Task<T> Start<T>(Func<Task<T>> work)
    {
        var span = Activity.Current;
        using var suppressed = ExecutionContext.IsFlowSuppressed() ? default : ExecutionContext.SuppressFlow();
        return Task.Run(() =>
        {
            Activity.Current = span;
            return work();
        });
    }
}
