using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using AspireElection.AppHost.Servers;
using Xunit.Sdk;

namespace AspireElection.Tests.Servers;

/// <summary>A Redis-compatible server without a password or persistence, on a free loopback port.</summary>
public abstract class RespServer : IAsyncLifetime
{
    /// <summary>Kills the server when standard input closes, which also happens if the test process dies.</summary>
    private const string Supervisor = """ "$@" < /dev/null & read -r _; kill -KILL $!; wait """;

    private readonly LastLines _log = new();
    private readonly int _port = FreePorts.Next();
    private DirectoryInfo? _folder;
    private Process? _process;
    private SkipException? _missing;

    /// <summary>The server's port. Reading it skips the test if the server is not installed.</summary>
    public int Port => _missing is null ? _port : throw _missing;

    public string Address => $"127.0.0.1:{Port}";

    public async ValueTask InitializeAsync()
    {
        try
        {
            await StartAsync();
        }
        catch (SkipException missing)
        {
            // xUnit fails the tests of a fixture that throws a skip exception, so it is rethrown when a test uses the
            // server.
            _missing = missing;
        }
    }

    /// <summary>Starts the server and waits until it responds.</summary>
    public async Task StartAsync()
    {
        _folder = Directory.CreateTempSubdirectory("aspire-election-resp-");
        var info = new ProcessStartInfo("/bin/sh", ["-c", Supervisor, "sh", .. Command(_folder.FullName)])
        {
            WorkingDirectory = _folder.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        _process = Process.Start(info)!;
        _process.OutputDataReceived += (_, line) => _log.Add(line.Data);
        _process.ErrorDataReceived += (_, line) => _log.Add(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        await Wait.UntilAsync(RespondsAsync, "the server responds", _log.ToString, TimeSpan.FromSeconds(90));
    }

    /// <summary>Sends a command on a new connection and returns the raw response.</summary>
    public async Task<string> SendAsync(string command)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", Port, limit.Token);
        var words = command.Split(' ');
        var request = $"*{words.Length}\r\n{string.Concat(words.Select(w => $"${w.Length}\r\n{w}\r\n"))}";
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request), limit.Token);
        var buffer = new byte[16384];
        return Encoding.ASCII.GetString(buffer, 0, await client.GetStream().ReadAsync(buffer, limit.Token));
    }

    public Task UntilRespondsAsync(string command, string text) => Wait.UntilAsync(
        async () => (await SendAsync(command)).Contains(text, StringComparison.Ordinal),
        $"{command} returns {text}",
        _log.ToString,
        TimeSpan.FromSeconds(60));

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_process is not null)
        {
            _process.StandardInput.Close();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }

        _folder?.Delete(recursive: true);
        (_process, _folder) = (null, null);
    }

    /// <summary>Returns the server's executable and its arguments.</summary>
    protected abstract string[] Command(string folder);

    protected static string Find(string package, string executable) =>
        Programs.Require(package, () => OperatingSystem.IsLinux() ? ServerExecutable.Find(executable) : null).Path;

    private async Task<bool> RespondsAsync()
    {
        try
        {
            return (await SendAsync("PING")).StartsWith("+PONG", StringComparison.Ordinal);
        }
        catch (Exception exception) when (exception is SocketException or IOException)
        {
            return false;
        }
    }
}
