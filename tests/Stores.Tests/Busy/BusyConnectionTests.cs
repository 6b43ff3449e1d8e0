using AspireElection.FaultNodes;
using AspireElection.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Tests.Busy;

/// <summary>Tests the connections on which a busy leader renews. Every test server requires a password.</summary>
public sealed class BusyConnectionTests
{
    [Fact]
    public async Task A_busy_job_finishes_on_PostgreSQL_with_TLS()
    {
        await using var server = new PostgresServer();
        await server.StartAsync();
        using var certificate = await server.EnableTlsAsync();

        await new BusyWorker("postgres", $"{server.ConnectionString};SSL Mode=Require").AssertFinishesAsync();
    }

    [Fact]
    public async Task A_busy_job_finishes_on_Redis_with_TLS_and_an_issuer_that_only_the_client_trusts()
    {
        using var folder = new LockFolder();
        using var certificate = TestCertificate.Create();
        var pemFile = Path.Combine(folder.Path, "redis.pem");
        await File.WriteAllTextAsync(pemFile, certificate.ExportPemWithKey());
        // Root starts the server under another account.
        await Command.SucceedAsync("chmod", ["a+rx", folder.Path]);
        var port = FreePorts.Next();
        await using var server = RedisServer.CreateWithTls(port, pemFile);
        await server.StartAsync();
        var connectionString = $"localhost:{port},ssl=true,password={server.Password},defaultDatabase=3";

        var worker = new BusyWorker("redis", connectionString) { Settings = [$"{BusyCommand.Issuer}={pemFile}"] };
        await worker.AssertFinishesAsync();
    }

    [Fact]
    public async Task If_Redis_refuses_the_separate_connection_one_warning_says_that_busy_work_is_not_protected()
    {
        await using var server = new RedisServer();
        await server.StartAsync();
        await using var admin = await ConnectionMultiplexer.ConnectAsync(server.AdminConnectionString);
        await using var leader = new BusyWorker("redis", server.ConnectionString).Start();
        await BusyWorker.UntilPrintedAsync(leader, "blocking");

        // Connections that are already logged in keep working.
        await admin.GetServers()[0].ConfigSetAsync("requirepass", "rotated");
        await BusyWorker.UntilPrintedAsync(leader, "finished");

        var warning = Assert.Single(BusyWorker.Lines(leader, "event 86 "));
        Assert.Contains("busy work is not protected", warning, StringComparison.Ordinal);
        Assert.Contains("refused the password", warning, StringComparison.Ordinal);
        Assert.DoesNotContain(server.Password, warning, StringComparison.Ordinal);
        Assert.NotEmpty(BusyWorker.Lines(leader, "canceled"));
    }
}
