using System.Data.Common;

namespace AspireElection.Stores;

/// <summary>Recognizes the ways in which a login to PostgreSQL fails, for the PostgreSQL and the SQL store.</summary>
internal static class PostgresLogin
{
    private const string MissingPassword = "No password has been provided";

    /// <summary>Whether the server or a pooler refused the credentials, or the client has no password.</summary>
    public static bool IsRefused(Exception exception) =>
        IsPasswordMissing(exception) ||
        ByHost(exception).Any(error => IsPasswordWrong(error) || error is DbException { SqlState: "28000" });

    /// <summary>PgBouncer reports it as a protocol violation, which is also the code of its other errors.</summary>
    public static bool IsPasswordWrong(Exception exception) => (exception as DbException)?.SqlState switch
    {
        "28P01" => true,
        "08P01" => exception.Message.Contains("authentication failed", StringComparison.Ordinal),
        _ => false,
    };

    /// <summary>Npgsql has no error code for a missing password.</summary>
    public static bool IsPasswordMissing(Exception exception) =>
        ByHost(exception).Any(error => error.Message.StartsWith(MissingPassword, StringComparison.Ordinal));

    /// <summary>With several hosts in the connection string, Npgsql combines their errors.</summary>
    private static Exception[] ByHost(Exception exception) =>
        exception.InnerException is AggregateException hosts ? [.. hosts.InnerExceptions] : [exception];
}
