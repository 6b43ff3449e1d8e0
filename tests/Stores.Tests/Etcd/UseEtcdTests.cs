using AspireElection.Hosting;
using AspireElection.Stores.Etcd;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Etcdserverpb;
using Google.Protobuf;

namespace AspireElection.Tests.Etcd;

/// <summary>Tests adding an etcd election to a host, as a user would.</summary>
public sealed class UseEtcdTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public Task Two_hosts_configured_with_an_etcd_address_lead_in_turn() =>
        TwoHosts.AssertHandoverAsync(election => election.UseEtcd(Server.ConnectionString));

    [Theory]
    [InlineData("string")]
    [InlineData("endpoints")]
    [InlineData("name")]
    public async Task Hosts_configured_with_options_hand_over_leadership_under_their_key_prefix(string form)
    {
        var (prefix, parsed) = ($"{form}:", EtcdOptions.Parse(Server.ConnectionString));

        await TwoHosts.AssertHandoverAsync(election => _ = form switch
        {
            "string" => election.UseEtcd(options =>
                (options.ConnectionString, options.KeyPrefix) = (Server.ConnectionString, prefix)),
            "endpoints" => election.UseEtcd(options =>
            {
                options.Endpoints.Add(parsed.Endpoints[0]);
                (options.Username, options.Password, options.KeyPrefix) = (parsed.Username, parsed.Password, prefix);
            }),
            _ => election.WithConnectionString("etcd", Server.ConnectionString)
                .UseEtcd("etcd", options => options.KeyPrefix = prefix),
        });

        var range = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(prefix),
            RangeEnd = ByteString.CopyFromUtf8($"{form};"),
        };
        var found = await EtcdHelpers.SendAsync(Admin, (connection, call) => connection.Keys.RangeAsync(range, call));
        Assert.NotEmpty(found.Kvs);
    }

    [Fact]
    public async Task An_invalid_address_fails_the_start_without_echoing_the_password()
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateApplicationBuilder();
        builder.AddElection("jobs").UseEtcd("etcd:2379;Password=geheim");
        using var host = builder.Build();

        var error = await Assert.ThrowsAsync<FormatException>(() => host.StartAsync(CancellationToken.None));

        Assert.DoesNotContain("geheim", error.Message, StringComparison.Ordinal);
    }
}
