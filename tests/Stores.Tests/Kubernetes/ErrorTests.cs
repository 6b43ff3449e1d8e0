using System.Net;
using System.Security.Cryptography.X509Certificates;
using AspireElection.Stores.Kubernetes;
using AspireElection.Tests.Etcd;
using AspireElection.Tests.Servers;
using k8s;

namespace AspireElection.Tests.Kubernetes;

/// <summary>Errors quote the server, contain no credentials, and give advice that fits the cause.</summary>
public sealed class ErrorTests(KubernetesServer server) : KubernetesFacts(server)
{
    private const string Secret = "secret-of-this-node";

    [Fact]
    public async Task A_stopped_server_is_reported_without_the_credentials_in_its_address()
    {
        using var absent = new RefusingPort();
        var configuration = Configuration($"https://user:{Secret}@127.0.0.1:{absent.Port}");
        await AssertFailsAsync(configuration, "is not reachable (ConnectionRefused); start it");
        Assert.DoesNotContain(Secret, new KubernetesOptions(configuration).ToString());
    }

    [Fact]
    public Task Plain_http_to_a_tls_server_is_reported() => AssertFailsAsync(
        Configuration($"http://127.0.0.1:{Server.Port}"), "use https://");

    [Fact]
    public Task Tls_to_a_plain_http_server_is_reported() => AssertFailsAsync(
        Configuration($"https://127.0.0.1:{Server.Etcd.Port}"), "check that this port serves TLS");

    [Fact]
    public async Task An_untrusted_server_certificate_is_reported()
    {
        using var other = new TestAuthority();
        await AssertFailsAsync(Trusting(other.File), "is not trusted");
    }

    [Theory]
    [InlineData(null)]
    [InlineData("kubernetes.default.svc")]
    public async Task A_certificate_of_the_clusters_authority_is_accepted_for_its_names(string? serverName)
    {
        var configuration = Trusting(Server.CaFile);
        configuration.TlsServerName = serverName;
        await using var store = new KubernetesStore(new KubernetesOptions(configuration, Namespace));
        await store.ReadAsync(Election, string.Empty, TestCancellation);
    }

    [Fact]
    public Task A_certificate_of_the_clusters_authority_is_refused_for_another_host_name()
    {
        var configuration = Trusting(Server.CaFile);
        configuration.TlsServerName = "another-name.test";
        return AssertFailsAsync(configuration, "is not valid for the host name");
    }

    [Fact]
    public async Task A_rejected_client_certificate_is_reported()
    {
        using var other = new TestAuthority();
        var configuration = Server.Configuration(token: Secret);
        configuration.ClientCertificateFilePath = other.Certificate("client");
        configuration.ClientKeyFilePath = other.Key("client");
        await AssertFailsAsync(configuration, "(401: Unauthorized); unless it is still starting, renew or correct");
    }

    [Fact]
    public Task An_error_quotes_the_proxy_response_but_redacts_the_bearer_token_that_it_echoes() => AssertFailsAsync(
        Server.Configuration(token: Secret),
        "(400: invalid header Bearer ***)",
        new RequestInterceptor(request => new HttpResponseMessage(HttpStatusCode.BadRequest)
        {
            Content = new StringContent($"invalid header {request.Headers.Authorization}"),
        }));

    private static KubernetesClientConfiguration Configuration(string host) =>
        new() { Host = host, SkipTlsVerify = true, AccessToken = Secret };

    private KubernetesClientConfiguration Trusting(string caFile)
    {
        var configuration = Server.Configuration(namespaceName: Namespace);
        configuration.SkipTlsVerify = false;
        configuration.SslCaCerts = new X509Certificate2Collection();
        configuration.SslCaCerts.ImportFromPemFile(caFile);
        return configuration;
    }

    private async Task AssertFailsAsync(
        KubernetesClientConfiguration configuration, string expected, RequestInterceptor? proxy = null)
    {
        using var client = proxy is null ? null : new k8s.Kubernetes(configuration, proxy);
        await using var store = client is null
            ? new KubernetesStore(new KubernetesOptions(configuration, Namespace))
            : new KubernetesStore(client, Namespace);
        var error =
            await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, CreateCandidacy("node-1")));
        TestContext.Current.TestOutputHelper?.WriteLine(error.Message);
        Assert.Contains(expected, error.Message);
        Assert.DoesNotContain('\n', error.Message);
        Assert.DoesNotContain(Secret, error.ToString());
    }
}
