using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace AspireElection.ShopApp;

/// <summary>
/// Hangs in the statement of <see cref="AddNote"/>. Its <c>Up</c> method would be too early, because the library can
/// call that before it migrates.
/// </summary>
internal sealed class HangingMigration : DbCommandInterceptor
{
    public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default)
    {
        if (command.CommandText.Contains("ALTER TABLE", StringComparison.Ordinal))
        {
            Console.WriteLine("hanging in a migration");
            await Task.Delay(TimeSpan.FromMinutes(5), cancellationToken);
        }

        return result;
    }
}
