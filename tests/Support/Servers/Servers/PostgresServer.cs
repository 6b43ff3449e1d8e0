using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using AspireElection.AppHost.Servers;
using Npgsql;

namespace AspireElection.Tests.Servers;

/// <summary>A real PostgreSQL with an empty database.</summary>
public sealed class PostgresServer : RealServer
{
    public PostgresServer()
        : this(Locate)
    {
    }

    private PostgresServer(Func<LocalServer> find)
        : base(find)
    {
    }

    public override string ConnectionString =>
        UsesUnixSocket ? $"{base.ConnectionString};Host={Folder}/data" : base.ConnectionString;

    private bool UsesUnixSocket { get; init; }

    /// <summary>Creates a server whose <see cref="ConnectionString"/> names a Unix socket.</summary>
    public static PostgresServer OnUnixSocket(string flags = "", params string[] launcher) =>
        new(() => Locate() with { Flags = $"-c unix_socket_directories=. {flags}" })
        {
            UsesUnixSocket = true,
            Launcher = launcher,
        };

    /// <summary>
    /// Starts a standby that replays the WAL files of <paramref name="primary"/>, which is restarted to copy its data.
    /// </summary>
    public static async Task<PostgresServer> StandbyOfAsync(PostgresServer primary)
    {
        var standby = new PostgresServer(() => Locate() with { Password = primary.Password });
        string data = Path.Combine(standby.Folder, "data");
        await primary.StopAsync();
        Directory.CreateDirectory(standby.Folder);
        using (Process copy = Process.Start("cp", ["-a", Path.Combine(primary.Folder, "data"), data]))
            await copy.WaitForExitAsync();
        await File.WriteAllTextAsync(Path.Combine(data, "standby.signal"), "");
        await File.AppendAllTextAsync(Path.Combine(data, "postgresql.auto.conf"), $"""

            restore_command = 'cp "{primary.Folder}/data/pg_wal/%f" "%p"'
            wal_retrieve_retry_interval = 100ms
            """);
        await primary.StartAsync();
        await standby.StartAsync();
        return standby;
    }

    /// <summary>Executes a statement and returns the first value of its result.</summary>
    public async Task<object?> QueryAsync(string sql, string? database = null)
    {
        await using var source =
            NpgsqlDataSource.Create(database is null ? ConnectionString : $"{ConnectionString};Database={database}");
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }

    /// <summary>Restarts the server with TLS, and returns its self-signed certificate.</summary>
    public async Task<X509Certificate2> EnableTlsAsync()
    {
        var certificate = TestCertificate.Create();
        await EnableTlsAsync(certificate.ExportPemWithKey());
        return certificate;
    }

    /// <summary>Restarts the server with a certificate, its private key and any intermediate certificates.</summary>
    public async Task EnableTlsAsync(string pem)
    {
        // The PostgreSQL server writes the certificate and key files itself, because it must own its key file.
        await QueryAsync($"""
            COPY (SELECT string_to_table('{pem}', chr(10)))
            TO PROGRAM 'umask 077 && tee server.crt > server.key'
            """);
        await QueryAsync("ALTER SYSTEM SET ssl = on");
        await RestartAsync(keepData: true);
    }

    internal override async Task ProbeAsync(CancellationToken cancellation)
    {
        await using var connection = new NpgsqlConnection(ConnectionString + ";Pooling=false;Timeout=2");
        await connection.OpenAsync(cancellation);
    }

    private protected override bool IsNotReadyError(Exception exception) => exception is NpgsqlException;

    private static LocalServer Locate() =>
        Programs.Require("postgres", () => LocalServer.Postgres(FreePorts.Next(), "election"));
}
