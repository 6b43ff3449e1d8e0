using System.Data.Common;
using AspireElection.Fencing;
using AspireElection.Jobs;

namespace Billing;

/// <summary>Hides the library's method from the sample, because the compiler searches this namespace first.</summary>
internal static class PlainFence
{
    public static async Task<bool> CommitOnceAsync(
        this DbDataSource database,
        JobContext context,
        Func<SqlFencedTransaction, CancellationToken, Task> operation,
        CancellationToken cancellationToken)
    {
        await using var fenced = await SqlFencedTransaction.BeginAsync(database, context.Term, cancellationToken);
        await operation(fenced, cancellationToken);
        await fenced.CommitAsync(cancellationToken);
        return true;
    }
}
