using System.Data;
using System.Data.Common;

namespace AspireElection.Fencing;

/// <summary>
/// Keeps a fenced transaction from continuing on a new session after the server has closed its connection. Libraries
/// such as Dapper open a closed connection by themselves, and the new session would commit each statement.
/// </summary>
internal sealed class ReopenGuard
{
    private readonly DbConnection _connection;
    private DbTransaction? _neverCommitted;

    public ReopenGuard(DbConnection connection)
    {
        _connection = connection;
        connection.StateChange += OnStateChange;
    }

    /// <summary>Whether the session that began the transaction has ended.</summary>
    public bool HasLostSession => _neverCommitted is not null || _connection.State != ConnectionState.Open;

    /// <summary>Rolls back what a new session has done, and lets the connection be opened as usual.</summary>
    public void Release()
    {
        _connection.StateChange -= OnStateChange;
        try
        {
            _neverCommitted?.Dispose();
        }
        catch (Exception exception) when (exception is DbException or InvalidOperationException or IOException)
        {
            // The new session has ended too, which has rolled it back.
        }
    }

    /// <summary>Throwing would not work, because some drivers then leave the connection open.</summary>
    private void OnStateChange(object sender, StateChangeEventArgs change)
    {
        if (change.CurrentState == ConnectionState.Open)
            _neverCommitted = _connection.BeginTransaction();
    }
}
