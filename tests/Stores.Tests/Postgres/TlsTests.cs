using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Stores.Tests.Postgres;

public sealed class TlsTests : DedicatedServerFacts
{
    [Fact]
    public async Task The_root_certificate_of_the_data_source_is_trusted_and_a_missing_one_is_named()
    {
        var verifying = $"{Server.ConnectionString};SSL Mode=VerifyFull";
        Assert.Contains(
            "No SSL enabled connection", await GetAcquireErrorAsync(CreateStore(verifying)), StringComparison.Ordinal);
        using var certificate = await EnableTlsAsync();

        var untrusted = await GetAcquireErrorAsync(CreateStore(verifying));
        Assert.Contains("the TLS handshake failed (The remote certificate", untrusted, StringComparison.Ordinal);
        Assert.DoesNotContain("running", untrusted, StringComparison.Ordinal);

        var source = DisposeAfterTest(new NpgsqlDataSourceBuilder(verifying).UseRootCertificate(certificate).Build());
        var store = DisposeAfterTest(new PostgresStore(source, Clock));
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await using var observer = store.ObserveAsync(Election, TestCancellation).GetAsyncEnumerator(TestCancellation);
        Assert.True(await observer.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        Assert.Equal(grant.Term.Token, observer.Current.Leader?.Term);
    }

    private async Task<X509Certificate2> EnableTlsAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=postgres", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        var certificate =
            request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        // The PostgreSQL server writes the certificate and key files itself, because it must own its key file.
        await Server.QueryAsync($"""
            COPY (SELECT string_to_table('{certificate.ExportCertificatePem()}' || chr(10)
                || '{key.ExportPkcs8PrivateKeyPem()}', chr(10)))
            TO PROGRAM 'umask 077 && tee server.crt > server.key'
            """);
        await Server.QueryAsync("ALTER SYSTEM SET ssl = on");
        await Server.RestartAsync(keepData: true);
        return certificate;
    }
}
