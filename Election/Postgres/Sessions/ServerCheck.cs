using System.Data;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Checks the version and reads the identity of a lease session's server.</summary>
internal static class ServerCheck
{
    private const int MinServerVersion = 14;

    /// <summary>
    /// Rejects servers without <c>idle_session_timeout</c>, on which a frozen leader would keep its lease forever.
    /// </summary>
    public static void ThrowIfTooOld(NpgsqlConnection connection, PostgresErrors errors)
    {
        if (connection.PostgreSqlVersion.Major < MinServerVersion)
            throw errors.Unsuitable(
                $"it is version {connection.PostgreSqlVersion}; upgrade to version {MinServerVersion} or later");
    }

    /// <summary>Returns the server's start time and timeline, which change with a restart or a promotion.</summary>
    public static async Task<string> StartOfAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var start = await connection.RunAsync(
            [new("SELECT extract(epoch FROM pg_postmaster_start_time())::text")], cancellationToken);
        return $"{start}/{await TimelineOfAsync(connection, cancellationToken)}/";
    }

    /// <summary>
    /// Returns the WAL timeline as eight hexadecimal digits that increase with each promotion, or "-" if the server
    /// does not expose it.
    /// </summary>
    public static async Task<string> TimelineOfAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            return (string)(await connection.RunAsync(
                [new("SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)")], cancellationToken))!;
        }
        catch (PostgresException) when (connection.State == ConnectionState.Open)
        {
            // Amazon Aurora can refuse these functions. The start time still distinguishes its servers.
            return "-";
        }
    }
}
