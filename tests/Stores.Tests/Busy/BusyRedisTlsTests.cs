using AspireElection.FaultNodes;
using AspireElection.Tests.Redis;
using AspireElection.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Tests.Busy;

/// <summary>Busy leaders on Redis servers whose certificates have an issuer, as those of managed servers do.</summary>
public sealed class BusyRedisTlsTests : IDisposable
{
    private readonly TestIssuer _issuer = new();

    public void Dispose() => _issuer.Dispose();

    [Fact]
    public Task A_busy_job_finishes_if_the_process_trusts_the_issuer() => AssertFinishesAsync(_issuer.TrustSetting);

    [Fact]
    public Task A_busy_job_finishes_if_the_handshake_needs_the_pool() =>
        AssertFinishesAsync(_issuer.TrustSetting, $"{BusyCommand.ValidateOnPool}=true");

    [Fact]
    public Task A_busy_job_finishes_if_the_client_takes_the_issuer_from_its_environment_variable() =>
        AssertFinishesAsync($"SERedis_IssuerCertPath={_issuer.CertificateFile}");

    [Fact]
    public async Task A_busy_job_finishes_on_a_cluster_node_whose_certificate_has_only_its_host_name()
    {
        var seedPort = FreePorts.Next();
        var ownerPort = FreePorts.Next();
        await using var seed =
            RedisServer.CreateNamedClusterNode(seedPort, _issuer.Issue(includesAddress: true), _issuer.CertificateFile);
        await using var owner = RedisServer.CreateNamedClusterNode(ownerPort, _issuer.Issue(), _issuer.CertificateFile);
        await seed.StartAsync();
        await owner.StartAsync();
        await using var seedClient = await ConnectionMultiplexer.ConnectAsync(seed.AdminConnectionString);
        await using var ownerClient = await ConnectionMultiplexer.ConnectAsync(owner.AdminConnectionString);
        var seedAdmin = seedClient.GetServers()[0];
        var ownerAdmin = ownerClient.GetServers()[0];
        await seedAdmin.ExecuteAsync("CLUSTER", "ADDSLOTS", 0);
        await ownerAdmin.ExecuteAsync("CLUSTER", "ADDSLOTSRANGE", 1, 16383);
        await seedAdmin.ExecuteAsync("CLUSTER", "MEET", "127.0.0.1", ownerPort, owner.BusPort);
        await seedAdmin.UntilResponseContainsAsync($"@{owner.BusPort},localhost", "CLUSTER", "NODES");
        await ownerAdmin.UntilResponseContainsAsync($"@{seed.BusPort},localhost", "CLUSTER", "NODES");
        await seedAdmin.UntilResponseContainsAsync("cluster_state:ok", "CLUSTER", "INFO");
        await ownerAdmin.UntilResponseContainsAsync("cluster_state:ok", "CLUSTER", "INFO");
        var connectionString = $"127.0.0.1:{seedPort},ssl=true,password={seed.Password}";

        await new BusyWorker("redis", connectionString) { Settings = [_issuer.TrustSetting] }.AssertFinishesAsync();
    }

    private async Task AssertFinishesAsync(params string[] settings)
    {
        var port = FreePorts.Next();
        await using var server = RedisServer.CreateWithTls(port, _issuer.Issue());
        await server.StartAsync();
        var connectionString = $"localhost:{port},ssl=true,password={server.Password}";

        await new BusyWorker("redis", connectionString) { Settings = settings }.AssertFinishesAsync();
    }
}
