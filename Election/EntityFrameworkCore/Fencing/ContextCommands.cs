using System.Data.Common;
using System.Text;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;

namespace AspireElection.Fencing;

/// <summary>Gives <see cref="GuardedTransactions"/> access to the commands that a context sends.</summary>
internal static class ContextCommands
{
    /// <summary>
    /// Removes the statement with which EF Core turns autocommit on before it saves a single row. That would undo the
    /// guard, and on MySQL also commit the transaction.
    /// </summary>
    public static void RemoveAutocommit(DbCommand save, DbContext context)
    {
        var statement = new StringBuilder();
        context.GetService<IUpdateSqlGenerator>().PrependEnsureAutocommit(statement);
        if (statement.Length > 0)
            save.CommandText = save.CommandText.Replace(statement.ToString(), null, StringComparison.Ordinal);
    }

    /// <summary>
    /// A context that has found no listener for a command's event skips that event for a second. Raising it for a
    /// command that is never sent makes the context notice a new listener immediately.
    /// </summary>
    public static void ResumeEvents(DatabaseFacade database)
    {
        var logger = database.GetService<IRelationalCommandDiagnosticsLogger>();
        var now = TimeProvider.System.GetUtcNow();
        if (!logger.ShouldLogCommandCreate(now) || !logger.ShouldLogCommandExecute(now))
            RaiseEvents(logger, database.GetService<IRelationalConnection>(), now);
    }

    private static void RaiseEvents(
        IRelationalCommandDiagnosticsLogger logger, IRelationalConnection connection, DateTimeOffset now)
    {
        var connectionId = connection.ConnectionId;
        using var command = connection.DbConnection.CreateCommand();
        if (!logger.ShouldLogCommandCreate(now))
        {
            logger.CommandCreating(
                connection, DbCommandMethod.ExecuteNonQuery, null, default, connectionId, now, CommandSource.Unknown);
        }

        if (!logger.ShouldLogCommandExecute(now))
        {
            logger.CommandNonQueryExecuting(
                connection, command, string.Empty, null, default, connectionId, now, CommandSource.Unknown);
        }
    }
}
