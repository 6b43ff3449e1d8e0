using System.Data.Common;
using System.Net.Sockets;

namespace AspireElection.Migrations;

/// <summary>Distinguishes a database that is unavailable from one that is missing or refuses a request.</summary>
internal static class DatabaseOutage
{
    /// <summary>The SQLSTATE class of connection errors, with which a pooler reports that its server is down.</summary>
    private const string ConnectionErrors = "08";

    public static bool IsCauseOf(Exception? exception) => exception switch
    {
        null => false,
        SocketException or TimeoutException => true,
        DbException { IsTransient: true } or DbException { SqlState: null } => true,
        DbException refused => refused.SqlState!.StartsWith(ConnectionErrors, StringComparison.Ordinal),
        _ => IsCauseOf(exception.InnerException),
    };
}
