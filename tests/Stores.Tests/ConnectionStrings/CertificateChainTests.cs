using System.Security.Cryptography.X509Certificates;
using AspireElection.FaultNodes;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.ConnectionStrings;

/// <summary>Checks that the chain policy for a private root leaves the rest of TLS validation as it is.</summary>
public sealed class CertificateChainTests : IAsyncLifetime
{
    private readonly TestIssuer _root = new();
    private readonly PostgresServer _server = new();

    public async ValueTask InitializeAsync() => await _server.StartAsync();

    [Fact]
    public async Task Only_VerifyFull_refuses_a_certificate_for_another_host()
    {
        await _server.EnableTlsAsync(File.ReadAllText(_root.Issue(includesAddress: false)));

        Assert.Equal(MigrateCommand.Migrated, await MigrateAsync("SSL Mode=VerifyCA"));
        Assert.Contains("handshake", await MigrateAsync("SSL Mode=VerifyFull"));
    }

    [Fact]
    public async Task An_intermediate_certificate_that_the_server_omits_is_downloaded()
    {
        using var intermediate = new TestIssuer(_root);
        using var site = Publish(() => File.ReadAllText(intermediate.CertificateFile));
        var url = new X509AuthorityInformationAccessExtension(null, [$"{site.Address}/issuer.pem"]);
        await _server.EnableTlsAsync(File.ReadAllText(intermediate.Issue(extension: url)));

        Assert.Equal(MigrateCommand.Migrated, await MigrateAsync("SSL Mode=VerifyCA"));
    }

    [Fact]
    public async Task A_revoked_certificate_is_refused_only_if_revocation_is_checked()
    {
        const string Checking = "SSL Mode=VerifyCA;Check Certificate Revocation=true";
        var list = _root.CreateRevocationList();
        using var site = Publish(() => list);
        var url = CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([$"{site.Address}/root.crl"]);
        var certificate = _root.Issue(extension: url);
        await _server.EnableTlsAsync(File.ReadAllText(certificate));
        Assert.Equal(MigrateCommand.Migrated, await MigrateAsync(Checking));

        list = _root.CreateRevocationList(certificate);

        Assert.Contains("handshake", await MigrateAsync(Checking));
        Assert.Equal(MigrateCommand.Migrated, await MigrateAsync("SSL Mode=VerifyCA"));
    }

    [Fact]
    public async Task A_client_certificate_is_sent_and_the_issuers_in_its_file_are_not_downloaded()
    {
        const string Login = "SSL Mode=VerifyCA;Username=holder";
        await _server.QueryAsync($"""
            CREATE ROLE holder SUPERUSER LOGIN;
            COPY (SELECT WHERE false)
            TO PROGRAM 'sed -i "1i hostssl all holder 127.0.0.1/32 trust clientcert=verify-ca" pg_hba.conf'
            """);
        await _server.QueryAsync($"ALTER SYSTEM SET ssl_ca_file = '{_root.CertificateFile}'");
        await _server.EnableTlsAsync(File.ReadAllText(_root.Issue()));
        using var site = Publish(() => "");
        var file = _root.Issue(extension: new X509AuthorityInformationAccessExtension(null, [site.Address]));
        File.AppendAllText(file, $"\n{File.ReadAllText(_root.CertificateFile)}");

        Assert.Contains("requires a valid client certificate", await MigrateAsync(Login));
        Assert.Equal(MigrateCommand.Migrated, await MigrateAsync($"{Login};SSL Certificate={file}"));
        Assert.Empty(site.Requests);
    }

    public ValueTask DisposeAsync()
    {
        _root.Dispose();
        return _server.DisposeAsync();
    }

    private static StubHttpServer Publish(Func<string> content) => new(_ => StubHttpServer.Http("200 OK", content()));

    /// <summary>Each process has a new home folder, because .NET keeps what it has downloaded there.</summary>
    private async Task<string> MigrateAsync(string settings)
    {
        using var home = new LockFolder();
        var application = Path.Combine(AppContext.BaseDirectory, "FaultNode.dll");
        var connectionString = $"{_server.ConnectionString};Root Certificate={_root.CertificateFile};{settings}";
        return await Command.SucceedAsync(
            "dotnet", [application, MigrateCommand.CommandName, "postgres", connectionString], ("HOME", home.Path));
    }
}
