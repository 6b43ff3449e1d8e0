using System.Data;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>What a lease session needs to know about its server.</summary>
internal static class ServerCheck
{
    private const int OldestServer = 14;

    /// <summary>Older servers have no <c>idle_session_timeout</c>, so a frozen leader would keep its lease forever.</summary>
    public static void ThrowIfTooOld(NpgsqlConnection connection, PostgresErrors errors)
    {
        if (connection.PostgreSqlVersion.Major < OldestServer)
            throw errors.Unsuitable($"it is version {connection.PostgreSqlVersion}; upgrade to version {OldestServer} or later");
    }

    /// <summary>The server's start time and timeline, which change with a restart or a promotion.</summary>
    public static async Task<string> StartOfAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var start = await connection.RunAsync([new("SELECT extract(epoch FROM pg_postmaster_start_time())::text")], cancellationToken);
        return $"{start}/{await TimelineOfAsync(connection, cancellationToken)}/";
    }

    /// <summary>Eight hexadecimal digits that increase with each promotion, or "-" if the server does not expose them.</summary>
    public static async Task<string> TimelineOfAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            return (string)(await connection.RunAsync([new("SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)")], cancellationToken))!;
        }
        catch (PostgresException) when (connection.State == ConnectionState.Open)
        {
            // Amazon Aurora does not expose its log position. There, only the marker table reveals a promotion.
            return "-";
        }
    }
}
