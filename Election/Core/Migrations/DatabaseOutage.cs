using System.Data.Common;
using System.Net.Sockets;

namespace AspireElection.Migrations;

/// <summary>Distinguishes a database that is unavailable from one that is missing or refuses a request.</summary>
internal static class DatabaseOutage
{
    /// <summary>The SQLSTATE class of connection errors, with which a pooler reports that its server is down.</summary>
    private const string ConnectionErrors = "08";

    /// <summary>Whether an outage may have caused an exception. Some drivers report no SQLSTATE.</summary>
    public static bool IsCauseOf(Exception? exception) =>
        FindCause(exception) is DbException { SqlState: null } || IsShownBy(exception);

    /// <summary>Whether an exception proves an outage, which no error in a statement does.</summary>
    public static bool IsShownBy(Exception? exception) => FindCause(exception) switch
    {
        null => false,
        DbException { IsTransient: false, SqlState: null } unknown => IsShownBy(unknown.InnerException),
        DbException { IsTransient: false, SqlState: { } state } =>
            state.StartsWith(ConnectionErrors, StringComparison.Ordinal),
        _ => true,
    };

    private static Exception? FindCause(Exception? exception) =>
        exception is null or SocketException or TimeoutException or DbException
            ? exception
            : FindCause(exception.InnerException);
}
