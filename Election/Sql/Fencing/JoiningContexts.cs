using System.Data.Common;
using AspireElection.Stores.Sql;

namespace AspireElection.Fencing;

/// <summary>
/// Extends the guard of a <see cref="SqlFencedTransaction"/> to the EF Core contexts that join it. EF Core turns
/// autocommit on before it saves a single row, which undoes the guard, and on MySQL also commits the transaction.
/// </summary>
/// <remarks>The type names must be constants, so that the trimmer keeps the types.</remarks>
internal static class JoiningContexts
{
    private static readonly IContextObserver? s_observer =
        Type.GetType("AspireElection.Fencing.ContextObserver, AspireElection.EntityFrameworkCore") is { } type
            ? Activator.CreateInstance(type) as IContextObserver
            : null;

    private static readonly bool s_hasContexts =
        Type.GetType("Microsoft.EntityFrameworkCore.DbContext, Microsoft.EntityFrameworkCore") is not null;

    /// <exception cref="InvalidOperationException">A context could commit the transaction unseen.</exception>
    public static void Guard(DbConnection connection)
    {
        if (s_observer is not null)
        {
            s_observer.Start();
        }
        else if (s_hasContexts && AdmitsMySqlContexts(connection))
        {
            throw new InvalidOperationException(
                "A transaction cannot be fenced on this connection, because an EF Core context that joins it would " +
                "commit it and then save without a fence. Add the package AspireElection.EntityFrameworkCore, or " +
                "remove AllowUserVariables from the connection string if no context uses the connection.");
        }
    }

    /// <summary>The EF Core provider for MySQL refuses an open connection without this setting.</summary>
    private static bool AdmitsMySqlContexts(DbConnection connection) =>
        SqlTarget.Find(new() { ConnectionString = connection.ConnectionString }, "AllowUserVariables")
            ?.ToUpperInvariant() is "TRUE" or "YES";
}

/// <summary>Implemented by the package AspireElection.EntityFrameworkCore, which this one cannot reference.</summary>
internal interface IContextObserver
{
    /// <summary>Begins to observe every context of the process. Idempotent.</summary>
    void Start();
}
