using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace AspireElection.Migrations;

/// <summary>Names the timeout that has ended a migration, which EF Core reports only as a transient failure.</summary>
internal static class MigrationTimeouts
{
    private const string LockNotAvailable = "55P03";

    /// <summary>Returns null if the migration has failed for another reason.</summary>
    public static string? Explain(DbContext context, Exception failure)
    {
        var name = context.GetType().Name;
        if (CausesOf(failure).Any(cause => cause is DbException { SqlState: LockNotAvailable }))
            return $"{name} reached its lock_timeout behind another session, such as a backup.";

        if (CausesOf(failure).FirstOrDefault(IsTimeout) is not { } timeout)
            return null;

        using var command = context.Database.GetDbConnection().CreateCommand();
        var seconds = context.Database.GetCommandTimeout() ?? command.CommandTimeout;
        return $"A migration of {name} timed out ({timeout.Message}). The command timeout is {seconds} s. If a " +
            "statement needs longer, raise CommandTimeout in the context's options or its connection string.";
    }

    /// <summary>The drivers of MySQL and SQL Server have no separate exception type for it.</summary>
    private static bool IsTimeout(Exception cause) => cause is DbException { InnerException: TimeoutException } ||
        (cause is DbException && cause.Message.Contains("timeout expired", StringComparison.OrdinalIgnoreCase));

    private static IEnumerable<Exception> CausesOf(Exception failure)
    {
        for (var cause = failure; cause is not null; cause = cause.InnerException)
            yield return cause;
    }
}
