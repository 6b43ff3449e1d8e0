using AspireElection.Hosting;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Tests.Core;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>Tests adding an etcd election to a host, as a user would.</summary>
public sealed class UseEtcdTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public Task Two_hosts_configured_with_an_etcd_address_lead_in_turn() =>
        TwoHosts.AssertHandoverAsync(election => election.UseEtcd(Server.ConnectionString));

    [Fact]
    public void UseEtcd_rejects_an_invalid_address_immediately_without_echoing_the_password()
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateApplicationBuilder();
        var error =
            Assert.Throws<FormatException>(() => builder.AddElection("jobs").UseEtcd("etcd:2379;Password=geheim"));
        Assert.DoesNotContain("geheim", error.Message, StringComparison.Ordinal);
    }
}
