using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using AspireElection.AppHost.Servers;

namespace AspireElection.Tests.Servers;

/// <summary>Tests the local store servers that the AppHost starts.</summary>
public sealed class ServerTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(90);

    public static TheoryData<string> Kinds => ["redis", "postgres"];

    [Fact]
    public void Formatting_a_server_as_text_does_not_reveal_its_password()
    {
        var server = new LocalServer
        {
            Kind = "redis",
            Executable = new ServerExecutable("redis-server"),
            Folder = "/tmp/none",
            Port = 1,
        };
        Assert.DoesNotContain(server.Password, $"{server} {server.Executable}", StringComparison.Ordinal);
    }

    [Theory, MemberData(nameof(Kinds))]
    public async Task A_local_server_exits_and_deletes_its_folder_when_its_owner_process_is_killed(string kind)
    {
        using Process owner = Process.Start("sleep", "120");
        LocalServer server = Programs.Require(kind, () =>
            kind == "redis" ? LocalServer.Redis(LoopbackPort.Free()) : LocalServer.Postgres(LoopbackPort.Free()))
            with
        { OwnerProcessId = owner.Id };
        var info = new ProcessStartInfo(LocalServer.Command, server.Arguments)
        {
            WorkingDirectory = LocalServer.WorkingFolder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach ((string name, string value) in server.EnvironmentVariables) info.Environment[name] = value;
        using Process process = Process.Start(info)!;
        using var timeout = new CancellationTokenSource(s_timeout);
        Task<string> output = process.StandardOutput.ReadToEndAsync(timeout.Token);
        Task<string> errors = process.StandardError.ReadToEndAsync(timeout.Token);
        while (!File.Exists(Path.Combine(server.Folder, "server.pid"))) await Task
            .Delay(TimeSpan.FromMilliseconds(20), timeout.Token);

        owner.Kill();
        await process.WaitForExitAsync(timeout.Token);

        Assert.False(Directory.Exists(server.Folder));
        Assert.DoesNotContain(
            server.Password,
            await output + await errors + string.Join(' ', server.Arguments),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Starting_a_server_deletes_the_folders_of_killed_test_runs_but_not_those_in_use()
    {
        await using var server = new RedisServer();
        string parent = Path.GetDirectoryName(server.Folder)!;
        string leftover =
            Directory.CreateDirectory(Path.Combine(parent, "aspire-election-redis-left-by-a-test")).FullName;
        string used = Directory.CreateDirectory(Path.Combine(parent, "aspire-election-redis-used-by-a-test")).FullName;
        string unrelated =
            Directory.CreateDirectory(Path.Combine(parent, "aspire-election-redis-foreign-to-a-test")).FullName;
        await File.WriteAllTextAsync(Path.Combine(leftover, "in-use"), "");
        await using (new FileStream(
            Path.Combine(used, "in-use"), FileMode.Create, FileAccess.ReadWrite, FileShare.None))
        {
            foreach (string folder in new[] { leftover, used, unrelated }) Directory
                .SetLastWriteTimeUtc(folder, DateTime.UnixEpoch);

            await server.StartAsync();

            Assert.False(Directory.Exists(leftover));
            Assert.True(Directory.Exists(used));
            Assert.True(Directory.Exists(unrelated));
        }
        Directory.Delete(used, recursive: true);
        Directory.Delete(unrelated);
    }

    [Fact]
    public async Task The_preferred_port_is_used_only_if_it_is_free()
    {
        // An ephemeral port could go to any outgoing connection as soon as it is free.
        var port = FreePorts.Next();
        using var taken = new TcpListener(IPAddress.Loopback, port);
        taken.Start();
        Assert.NotEqual(port, LoopbackPort.PreferredOrFree(port));

        taken.Stop();
        // A process that another test is starting holds a copy of the socket until it has loaded its program.
        await Wait.UntilAsync(() => LoopbackPort.PreferredOrFree(port) == port, "the free port is preferred");
    }

    [Fact]
    public void A_port_is_claimed_only_once_and_a_claim_succeeds_if_it_cannot_be_persisted()
    {
        string cache = Directory.CreateTempSubdirectory("election-ports-").FullName;
        try
        {
            Assert.True(PortClaim.TryReserve(5081, cache));
            Assert.False(PortClaim.TryReserve(5081, cache));
            Assert.True(PortClaim.TryReserve(5080, cache));
            // Service accounts may have an unusable home directory, such as HOME=/dev/null.
            Assert.True(PortClaim.TryReserve(5081, "/dev/null/.cache/aspire-election"));
        }
        finally
        {
            Directory.Delete(cache, recursive: true);
        }
    }
}
