using System.Net;
using System.Net.NetworkInformation;
using AspireElection.AspNetCore;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Workers;

/// <summary>Tests the address that a node advertises.</summary>
[Suite(TestSuite.Smoke)]
public sealed class OwnAddressTests
{
    [Theory]
    [InlineData("", "http://127.0.0.1:PORT")]
    [InlineData("--address worker-1", "http://worker-1:PORT")]
    [InlineData("--address http://worker-1:81", "http://worker-1:81")]
    [InlineData("--address fd00::7", "http://[fd00::7]:PORT")]
    public async Task The_leader_advertises_its_configured_address(string flag, string address)
    {
        using var folder = new LockFolder();
        await using var worker = await WorkerInProcess.StartLeaderAsync($"--lock-dir \"{folder.Path}\" {flag}");
        var leader = (await worker.ElectionAsync()).GetProperty("leader");
        Assert.Equal(
            address.Replace("PORT", $"{worker.Http.BaseAddress!.Port}", StringComparison.Ordinal),
            leader.GetProperty("address").GetString());
    }

    /// <summary>
    /// A starting host lists its configured addresses before it binds them. A node that has waited for its migrations
    /// is already sending heartbeats by then.
    /// </summary>
    [Fact]
    public async Task A_node_advertises_no_address_until_its_server_has_chosen_a_port()
    {
        await using var app = WebApplication.CreateSlimBuilder().Build();
        var server = app.Services.GetRequiredService<IServer>();
        app.Urls.Add("http://127.0.0.1:0");
        Assert.Null(ServerAddress.Resolve(server));

        await app.StartAsync();

        Assert.Equal(app.Urls.Single(), ServerAddress.Resolve(server));
    }

    [Fact]
    public async Task A_node_with_a_wildcard_binding_advertises_an_address_of_its_host()
    {
        using var folder = new LockFolder();
        await using var worker =
            await WorkerInProcess.StartLeaderAsync($"--lock-dir \"{folder.Path}\"", "ASPNETCORE_HTTP_PORTS=0");
        var advertised =
            new Uri((await worker.ElectionAsync()).GetProperty("leader").GetProperty("address").GetString()!);
        Assert.Equal(worker.Http.BaseAddress!.Port, advertised.Port);
        var localAddresses = NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(i => i.GetIPProperties().UnicastAddresses)
            .Select(a => a.Address)
            .ToList();
        Assert.Contains(IPAddress.Parse(advertised.Host), localAddresses);
        // A machine without a network has only loopback addresses.
        Assert.Equal(
            localAddresses.TrueForAll(a => IPAddress.IsLoopback(a) || a.IsIPv6LinkLocal), advertised.IsLoopback);
        Assert.Equal(advertised.IsLoopback, HostInterface.FindAddress() is null);
    }
}
