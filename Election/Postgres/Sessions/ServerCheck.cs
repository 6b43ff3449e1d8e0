using System.Data;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Whether a session can hold seats, asked when it begins.</summary>
internal sealed class ServerCheck(ConnectionSettings settings, PostgresErrors errors)
{
    private const int OldestServer = 14;
    private const int Looks = 3;

    private static readonly TimeSpan Answer = TimeSpan.FromSeconds(10);

    /// <summary>The backend that serves the connection, and will go on serving it.</summary>
    /// <exception cref="StoreUnavailableException">The server cannot be used.</exception>
    public async Task<int> FitBackendAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        // A pooler may hand the locked session to somebody else. One in session mode does not, but only people know that it stays so.
        var backend = await BackendOfAsync(connection, cancellationToken);
        if (backend != connection.ProcessID && !settings.BehindSessionPooler)
        {
            throw errors.Unfit(
                $"a pooler is in between (it says process {connection.ProcessID}, the server says {backend}); " +
                "connect to the server itself, or declare that the pooler runs in session mode (BehindSessionPooler)");
        }

        if (backend != connection.ProcessID && !await KeepsSessionAsync(connection, backend, cancellationToken))
            throw errors.Unfit("the pooler keeps no session for its client, and so no lock; connect to the server itself, or set pool_mode to session");
        // Older servers know no idle_session_timeout: a frozen leader would keep its seat for ever.
        if (connection.PostgreSqlVersion.Major < OldestServer)
            throw errors.Unfit($"it is version {connection.PostgreSqlVersion}; version {OldestServer} or newer is needed");
        if (await connection.RunAsync([new("SELECT pg_is_in_recovery()")], cancellationToken) is true)
            throw errors.Unfit("it is a standby, which hands out locks that the primary knows nothing of; connect to the primary");
        return backend;
    }

    /// <summary>When the server started, and its timeline: another text after a restart or a promotion, which no such session outlives.</summary>
    public static async Task<string> StartOfAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            return await WithAsync("left(pg_walfile_name(pg_current_wal_lsn()), 8)");
        }
        catch (PostgresException) when (connection.State == ConnectionState.Open)
        {
            // Amazon Aurora does not tell its place in the log: there the marker alone tells of a promotion.
            return await WithAsync("'-'");
        }

        async Task<string> WithAsync(string timeline) =>
            (string)(await connection.RunAsync([new($"SELECT concat(extract(epoch FROM pg_postmaster_start_time()), '/', {timeline}, '/')")], cancellationToken))!;
    }

    /// <summary>
    /// In transaction mode our server session is free again by now: the next transaction is given the same one, or where
    /// somebody else was quicker or the pooler takes them in turn, our own next statements are given another.
    /// </summary>
    private async Task<bool> KeepsSessionAsync(NpgsqlConnection connection, int backend, CancellationToken cancellationToken)
    {
        try
        {
            await using var second = await settings.OpenAsync(Answer, Answer, cancellationToken);
            await using var transaction = await second.BeginTransactionAsync(cancellationToken);
            var keeps = await BackendOfAsync(second, cancellationToken) != backend;
            for (var look = 0; look < Looks && keeps; look++)
                keeps = await BackendOfAsync(connection, cancellationToken) == backend;
            return keeps;
        }
        catch (PostgresException exception) when (exception.SqlState == PostgresErrorCodes.ProtocolViolation)
        {
            // Statement mode refuses transactions.
            return false;
        }
    }

    private static async Task<int> BackendOfAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        (int)(await connection.RunAsync([new("SELECT pg_backend_pid()")], cancellationToken))!;
}
