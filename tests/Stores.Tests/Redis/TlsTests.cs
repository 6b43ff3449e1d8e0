using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using AspireElection.Stores;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>Compares the TLS handshakes of the store's separate connections with those of the client.</summary>
public sealed class TlsTests(RedisServer server) : RedisTests(server)
{
    private readonly TestIssuer _issuer = new();
    private readonly ConcurrentQueue<Handshake> _handshakes = [];

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _issuer.Dispose();
    }

    [Theory]
    [InlineData("")]
    [InlineData(",sslHost=cache.example")]
    [InlineData(",sslProtocols=Tls12")]
    [InlineData(",sslProtocols=Tls12,checkCertificateRevocation=false")]
    public async Task A_blocking_renewal_validates_the_certificate_as_the_client_does(string settings)
    {
        var store = Store(await ConnectWithTlsAsync(settings));
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        var ofClient = _handshakes.ToArray();

        Assert.Equal(RenewAnswer.Renewed, await RenewBlockingAsync(store, grant));

        Assert.Equal(ofClient[0], Assert.Single(_handshakes.Skip(ofClient.Length)));
    }

    [Theory]
    [InlineData("node-2.example:6380", "node-2.example")]
    [InlineData("192.0.2.1:6380", "seed.example")]
    public void A_discovered_node_needs_a_certificate_for_its_own_name_or_else_the_seeds(string node, string expected)
    {
        var options = ConfigurationOptions.Parse("seed.example:6380,ssl=true");
        // The exception reports the name, and ends the handshake before it needs a server.
        options.SslClientAuthenticationOptions = host => throw new InvalidOperationException(host);
        var settings = new ClientSettings(options);

        var stopped = Assert.Throws<InvalidOperationException>(
            () => settings.Authenticate(new MemoryStream(), EndPointCollection.TryParse(node)!));

        Assert.Equal(expected, stopped.Message);
    }

    [Fact]
    public async Task A_leader_connects_in_advance_replaces_a_lost_connection_and_closes_it_after_its_term()
    {
        var client = await ConnectWithTlsAsync(",name=application");
        var admin = client.GetServers()[0];
        var store = Store(client);
        var id = new CandidateId("node-1", "1");

        var grant = await Acquire(store, new Candidacy(Election, id, TestLeases.Short) { MayRenewBlocking = true });
        await Until(async () => (await ListSeparateAsync()).Count == 1, "the leader has connected");

        await admin.ClientKillAsync(id: (await ListSeparateAsync())[0].Id);
        await Until(
            async () =>
            {
                await store.RenewAsync(grant.Term, TestLeases.Short, TestCancellation);
                return (await ListSeparateAsync()).Count == 1;
            },
            "the leader has reconnected");

        await store.ReleaseAsync(grant.Term, TestCancellation);
        await Until(async () => (await ListSeparateAsync()).Count == 0, "the idle connection is closed");

        async Task<List<ClientInfo>> ListSeparateAsync() =>
            [.. (await admin.ClientListAsync()).Where(connection => connection.Name != "application")];
    }

    [Fact]
    public async Task A_blocking_renewal_is_refused_if_a_wrapper_hides_the_certificate_callbacks()
    {
        var store = Store(ClientTests.Wrap(await ConnectWithTlsAsync()));
        var grant = await Acquire(store, CreateCandidacy("node-1"));

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() => RenewBlockingAsync(store, grant));

        Assert.Contains("callbacks are inaccessible; pass the unwrapped", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failover_on_disconnect_warns_if_a_wrapper_hides_the_certificate_callbacks()
    {
        var log = new CapturingLogger(LogLevel.Warning);
        var store = Store(ClientTests.Wrap(await ConnectWithTlsAsync()));
        var options = new ElectionOptions { NodeId = "node-1", FailoverOnDisconnect = true };
        await using var node = new Candidate(Election, store, options, log);

        await node.UntilLeadingAsync().WaitAsync(WaitTimeout);

        await Until(
            () => log.Lines.Any(line => line.Contains("callbacks are inaccessible", StringComparison.Ordinal)),
            "the leader logs a warning");
    }

    private static Task<RenewAnswer> RenewBlockingAsync(RedisStore store, Grant grant) =>
        StoreCapabilities.Of(store).RenewBlocking!([grant.Term], LongLease).Single();

    private async Task<IConnectionMultiplexer> ConnectWithTlsAsync(string settings = "")
    {
        var port = FreePorts.Next();
        var secure = DisposeAfterTest(RedisServer.CreateWithTls(port, _issuer.Issue()));
        await secure.StartAsync();
        var options = ConfigurationOptions.Parse(
            $"localhost:{port},ssl=true,allowAdmin=true,password={secure.Password}{settings}");
        options.CertificateValidation += (stream, certificate, chain, _) =>
        {
            _handshakes.Enqueue(new Handshake(((SslStream)stream).TargetHostName, chain!.ChainPolicy.RevocationMode));
            return certificate?.Subject == "CN=localhost";
        };
        return DisposeAfterTest(await ConnectionMultiplexer.ConnectAsync(options));
    }

    private sealed record Handshake(string Host, X509RevocationMode Revocation);
}
