using Microsoft.Extensions.Logging;

namespace AspireElection.Stores.Sql;

/// <summary>The log messages of the SQL store.</summary>
internal static partial class SqlLog
{
    [LoggerMessage(
        57,
        LogLevel.Warning,
        "Election '{Election}': the MySql.Data driver can end the process if a TLS handshake stalls, also in the " +
        "application's own connections. Use MySqlConnector instead")]
    public static partial void UnreliableDriver(ILogger logger, string election);
}
