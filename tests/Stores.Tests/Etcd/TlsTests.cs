using AspireElection.Conformance;
using AspireElection.Stores.Etcd;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Etcd;

/// <summary>Certificate chains, rotation, and the advice for each kind of TLS failure.</summary>
public sealed class TlsTests(TlsEtcd etcd) : StoreTestBase, IClassFixture<TlsEtcd>
{
    private TestAuthority Authority => etcd.Authority;

    [Fact]
    public async Task A_client_certificate_is_sent_with_its_intermediates()
    {
        Authority.Sign(Election, byIntermediate: true);
        await Acquire(Store(Election), CreateCandidacy("node-1"));
    }

    [Fact]
    public async Task A_server_that_requires_no_client_certificate_needs_only_the_ca_file()
    {
        Authority.Sign(Election, byIntermediate: true);
        await using var server = await StartServerAsync(Election);
        await Acquire(Store(client: null, port: server.Port), CreateCandidacy("node-1"));
    }

    [Fact]
    public async Task A_renewed_client_certificate_is_used_without_a_restart()
    {
        Authority.Sign(Election, expired: true);
        var store = Store(Election);
        await AssertFailsAsync(store, "check that the client certificate has not expired");
        Authority.Sign(Election, byIntermediate: true);
        await AcquireWhenAvailable(store, () => CreateCandidacy("node-1"));
    }

    [Fact]
    public async Task A_replaced_ca_file_is_used_without_a_restart()
    {
        using var other = new TestAuthority();
        var store = Store("client", caFile: other.File);
        await AssertFailsAsync(store, "presented a TLS certificate that is not trusted", "set CaFile");
        File.Copy(Authority.File, other.File, overwrite: true);
        await AcquireWhenAvailable(store, () => CreateCandidacy("node-1"));
    }

    [Theory]
    [InlineData("empty CA file")]
    [InlineData("truncated intermediate")]
    [InlineData("missing key")]
    [InlineData("mismatched key")]
    public async Task A_leader_reconnects_with_its_previous_certificates_while_the_files_are_being_rotated(string state)
    {
        Authority.Sign(Election, byIntermediate: true);
        var (caFile, certificate) = (Authority.Certificate($"{Election}-ca"), Authority.Certificate(Election));
        File.Copy(Authority.File, caFile);
        await using var proxy = new TcpProxy(etcd.Server.Port);
        var store = Store(Election, caFile, proxy.Port);
        var grant = await Acquire(store, CreateCandidacy("node-1"));

        if (state == "empty CA file")
            File.WriteAllText(caFile, "");
        else if (state == "truncated intermediate")
            File.WriteAllText(certificate, File.ReadAllText(certificate)[..^100]);
        else if (state == "missing key")
            File.Delete(Authority.Key(Election));
        else
            File.Copy(Authority.Key("client"), Authority.Key(Election), overwrite: true);
        proxy.Cut();

        await Until(async () => await TryRenewAsync(store, grant.Term) == RenewAnswer.Renewed, "the leader renews");
        // A new store has no previously loaded certificates to fall back on.
        Assert.Contains("cannot be loaded", Assert.Throws<ArgumentException>(() => Store(Election, caFile)).Message);
    }

    [Fact]
    public async Task A_connection_error_reports_certificate_files_that_could_not_be_reloaded()
    {
        Authority.Sign(Election, expired: true);
        var store = Store(Election);
        File.Delete(Authority.Key(Election));
        await AssertFailsAsync(store, "The previous certificates are still in use", Authority.Key(Election));
    }

    [Fact]
    public Task A_missing_client_certificate_is_reported() =>
        AssertFailsAsync(Store(client: null), "set CertificateFile and KeyFile");

    [Fact]
    public Task A_host_name_that_the_certificate_lacks_is_reported() =>
        AssertFailsAsync(Store("client", host: "localhost"), "is not valid for the host name 'localhost'");

    [Fact]
    public Task Plain_http_to_a_tls_server_is_reported() => AssertFailsAsync(
        DisposeAfterTest(new EtcdStore(EtcdOptions.Parse($"http://127.0.0.1:{etcd.Server.Port}"))), "use https://");

    [Fact]
    public async Task An_expired_server_certificate_is_reported()
    {
        Authority.Sign(Election, expired: true);
        await using var server = await StartServerAsync(Election);
        await AssertFailsAsync(Store(client: null, port: server.Port), "has expired or is not valid yet");
    }

    private async Task<EtcdServer> StartServerAsync(string name)
    {
        var server = EtcdServer.With($"--cert-file {Authority.Certificate(name)} --key-file {Authority.Key(name)}");
        await server.StartAsync();
        return server;
    }

    private EtcdStore Store(string? client, string? caFile = null, int? port = null, string host = "127.0.0.1") =>
        DisposeAfterTest(
            new EtcdStore(new EtcdOptions
            {
                Endpoints = [new Uri($"https://{host}:{port ?? etcd.Server.Port}")],
                CaFile = caFile ?? Authority.File,
                CertificateFile = client is null ? null : Authority.Certificate(client),
                KeyFile = client is null ? null : Authority.Key(client),
            }));

    private async Task AssertFailsAsync(EtcdStore store, params string[] expected)
    {
        var error =
            await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, CreateCandidacy("node-1")));
        TestContext.Current.TestOutputHelper?.WriteLine(error.Message);
        Assert.All(expected, part => Assert.Contains(part, error.Message));
        Assert.DoesNotContain("start it", error.Message);
        Assert.DoesNotContain('\n', error.Message);
    }
}
