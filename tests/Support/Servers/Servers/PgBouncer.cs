using System.Diagnostics;
using AspireElection.AppHost.Servers;
using Npgsql;

namespace AspireElection.Tests.Servers;

/// <summary>
/// A real PgBouncer in front of a test's PostgreSQL server. It exits with the test process, even if that is killed.
/// </summary>
public sealed class PgBouncer : IAsyncDisposable
{
    private const int Hangup = 1;

    // The script stops PgBouncer when standard input closes. That is a pipe from the test process, so it closes even if
    // that process is killed.
    private const string ServeScript = """
        account=$1 executable=$2 ini=$3
        chmod 600 users.txt "$ini"
        [ -z "$account" ] || chown "$account" users.txt "$ini"
        if [ -n "$account" ]; then
            setpriv --reuid "$account" --regid "$(id -g "$account")" --clear-groups "$executable" "$ini" &
        else
            "$executable" "$ini" &
        fi
        server=$!
        echo "$server" > server.pid
        read -r _ || :
        kill -TERM "$server" 2>/dev/null || :
        wait "$server" || :
        """;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);
    private readonly PostgresServer _server;
    private readonly LastLines _log = new();
    private readonly string _folder = ServerFolder.Choose("pgbouncer");
    private readonly int _port = FreePorts.Next();
    private readonly bool _roundRobin;
    private Process? _process;

    private PgBouncer(PostgresServer server, bool roundRobin) => (_server, _roundRobin) = (server, roundRobin);

    public int Port => _port;

    /// <summary>An Npgsql connection string that goes through the pooler.</summary>
    public string ConnectionString =>
        new NpgsqlConnectionStringBuilder(_server.ConnectionString)
        {
            Port = _port,
            NoResetOnClose = true,
        }.ConnectionString;

    /// <param name="server">The PostgreSQL server.</param>
    /// <param name="mode"><c>session</c>, <c>transaction</c> or <c>statement</c>.</param>
    /// <param name="roundRobin">Whether idle server sessions are reused in turn, rather than most recent first.</param>
    public static async Task<PgBouncer> StartAsync(PostgresServer server, string mode, bool roundRobin = false)
    {
        var pooler = new PgBouncer(server, roundRobin);
        try
        {
            await pooler.StartAsync(mode);
            return pooler;
        }
        catch
        {
            await pooler.DisposeAsync();
            throw;
        }
    }

    /// <summary>Changes the pool mode, as an administrator would by reloading the configuration.</summary>
    public async Task ReconfigureAsync(string mode)
    {
        await WriteSettingsAsync(mode);
        int server = int.Parse(
            await File.ReadAllTextAsync(Path.Combine(_folder, "server.pid")),
            System.Globalization.CultureInfo.InvariantCulture);
        Signal.Send(server, Hangup);
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            _process.StandardInput.Close();
            using var timeout = new CancellationTokenSource(s_timeout);
            await _process.WaitForExitAsync(timeout.Token);
            _process.Dispose();
        }
        if (Directory.Exists(_folder)) Directory.Delete(_folder, recursive: true);
    }

    private async Task StartAsync(string mode)
    {
        ServerExecutable executable = Programs.Require("pgbouncer", () => ServerExecutable.Find("pgbouncer"));
        Directory.CreateDirectory(_folder);
        string executablePath = MakeReachable(executable.Path);
        await WriteSettingsAsync(mode);
        var info = new ProcessStartInfo(
            "/bin/sh",
            [
                "-c",
                ServeScript,
                "serve",
                ServerAccount.ForRoot() ?? "",
                executablePath,
                Path.Combine(_folder, "pgbouncer.ini"),
            ])
        {
            WorkingDirectory = _folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        _process = Process.Start(info)!;
        _process.OutputDataReceived += (_, line) => _log.Add(line.Data);
        _process.ErrorDataReceived += (_, line) => _log.Add(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        await WaitUntilReadyAsync();
    }

    /// <summary>
    /// Copies the executable if needed. PgBouncer refuses to run as root, and its account cannot read root's home
    /// directory.
    /// </summary>
    private string MakeReachable(string executable)
    {
        string tree = Path.GetDirectoryName(Path.GetDirectoryName(executable))!;
        if (!Environment.IsPrivilegedProcess || !File.Exists(Path.Combine(tree, "unpacked"))) return executable;
        using Process copy = Process.Start(
            "/bin/sh", ["-c", "cp -R \"$1\" \"$2/program\" && chmod -R go+rX \"$2\"", "copy", tree, _folder]);
        copy.WaitForExit();
        return Path.Combine(_folder, "program", "bin", Path.GetFileName(executable));
    }

    private async Task WriteSettingsAsync(string mode)
    {
        string users = Path.Combine(_folder, "users.txt");
        string settings = Path.Combine(_folder, "pgbouncer.ini");
        await File.WriteAllTextAsync(users, $"\"postgres\" \"{_server.Password}\"\n");
        await File.WriteAllTextAsync(settings, $"""
            [databases]
            * = host=127.0.0.1 port={_server.Port}
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {_port}
            unix_socket_dir =
            auth_type = scram-sha-256
            auth_file = {users}
            pool_mode = {mode}
            server_round_robin = {(_roundRobin ? 1 : 0)}
            default_pool_size = 50
            ; By default, the pooler refuses clients for 15 s after it has failed to reach a restarting server.
            server_login_retry = 1

            """);
    }

    private async Task WaitUntilReadyAsync()
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        while (!_process!.HasExited)
        {
            try
            {
                await using var connection = new NpgsqlConnection(ConnectionString + ";Pooling=false;Timeout=2");
                await connection.OpenAsync(timeout.Token);
                return;
            }
            catch (NpgsqlException) when (!timeout.IsCancellationRequested)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(20), timeout.Token);
            }
        }
        throw new InvalidOperationException($"pgbouncer did not start:\n{_log}");
    }
}
