using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace AspireElection.Migrations;

/// <summary>Names the timeout that has ended a migration, which EF Core reports only as a transient failure.</summary>
internal static class MigrationTimeouts
{
    private const string LockNotAvailable = "55P03";
    private const string QueryCanceled = "57014";

    /// <summary>Returns null if the migration has failed for another reason.</summary>
    /// <param name="context">The context that was migrated.</param>
    /// <param name="failure">What EF Core has thrown.</param>
    /// <param name="lockTimeout">The lock timeout that this library has set, if any.</param>
    public static string? Explain(DbContext context, Exception failure, TimeSpan? lockTimeout)
    {
        var name = context.GetType().Name;
        if (Find(failure, LockNotAvailable) is { } blocked)
        {
            return $"{name} reached its lock_timeout behind another session, such as a backup ({blocked.Message}). " +
                LockAdvice(lockTimeout);
        }

        if (Find(failure, QueryCanceled) is { } canceled)
        {
            return $"A migration of {name} was canceled ({canceled.Message}). If it needs more time than the role " +
                "or the connection allows, begin its Up method with Sql(\"SET LOCAL statement_timeout = 0\"). " +
                "Before a command outside a transaction, omit LOCAL.";
        }

        if (CausesOf(failure).FirstOrDefault(IsTimeout) is not { } timeout)
            return null;

        using var command = context.Database.GetDbConnection().CreateCommand();
        var seconds = context.Database.GetCommandTimeout() ?? command.CommandTimeout;
        return $"A migration of {name} timed out ({timeout.Message}). The command timeout is {seconds} s. If a " +
            "statement needs longer, raise CommandTimeout in the context's options or its connection string.";
    }

    /// <summary>A setting in the Up method would come too late for EF Core's lock on its history table.</summary>
    private static string LockAdvice(TimeSpan? lockTimeout) => lockTimeout is { } limit
        ? $"AddMigrations sets {limit.TotalSeconds} s, because queries queue behind the wait, and retries. To wait " +
            "longer, set CommandTimeout in the context's options."
        : "To wait longer, raise the lock_timeout of the role or the connection, and set CommandTimeout above it.";

    private static DbException? Find(Exception failure, string sqlState) =>
        CausesOf(failure).OfType<DbException>().FirstOrDefault(cause => cause.SqlState == sqlState);

    /// <summary>The drivers of MySQL and SQL Server have no separate exception type for it.</summary>
    private static bool IsTimeout(Exception cause) => cause is DbException { InnerException: TimeoutException } ||
        (cause is DbException && cause.Message.Contains("timeout expired", StringComparison.OrdinalIgnoreCase));

    private static IEnumerable<Exception> CausesOf(Exception failure)
    {
        for (var cause = failure; cause is not null; cause = cause.InnerException)
            yield return cause;
    }
}
