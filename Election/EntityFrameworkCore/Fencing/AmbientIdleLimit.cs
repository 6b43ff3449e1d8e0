using System.Data;
using System.Data.Common;

namespace AspireElection.Fencing;

/// <summary>
/// Keeps the idle timeout of a fenced ambient transaction on PostgreSQL. EF Core closes its connection between
/// commands, and Npgsql then resets the session's settings, although the transaction continues.
/// </summary>
/// <param name="statement">The statement that sets the timeout.</param>
internal sealed class AmbientIdleLimit(string statement)
{
    private const string AbortedTransaction = "25P02";

    /// <summary>The connection that has stayed open since it set the timeout, or null.</summary>
    private DbConnection? _limited;

    public void Restore(DbConnection connection)
    {
        if (connection == _limited)
            return;

        try
        {
            using var command = connection.CreateCommand();
            command.CommandText = statement;
            command.ExecuteNonQuery();
            _limited = connection;
            connection.StateChange += OnClosed;
        }
        catch (DbException exception)
            when (exception.SqlState == AbortedTransaction && connection.State == ConnectionState.Open)
        {
            // The application's command fails too, unless it is a rollback to a savepoint, which restores the timeout.
        }
    }

    private void OnClosed(object sender, StateChangeEventArgs change)
    {
        ((DbConnection)sender).StateChange -= OnClosed;
        _limited = null;
    }
}
