using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AspireElection.Tests.Servers;

/// <summary>A certificate authority whose certificates name no revocation list by default.</summary>
internal sealed class TestIssuer : IDisposable
{
    // Unlike a private temporary folder, this one is readable by a server that root starts under another account.
    private readonly DirectoryInfo _folder =
        Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), $"issuer-{Guid.NewGuid():N}"));

    private readonly X509Certificate2 _certificate;

    /// <param name="parent">The issuer of an intermediate authority, or null for a root.</param>
    /// <param name="parentUrl">The URL from which clients can download the parent's certificate.</param>
    public TestIssuer(TestIssuer? parent = null, string? parentUrl = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={_folder.Name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        if (parentUrl is not null)
            request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(null, [parentUrl]));

        _certificate = parent?.Sign(request, key) ??
            request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        File.WriteAllText(CertificateFile, _certificate.ExportCertificatePem());
    }

    public string CertificateFile => Path.Combine(_folder.FullName, "issuer.pem");

    /// <summary>The environment variable with which a process on Linux trusts this issuer like a public one.</summary>
    public string TrustSetting => $"SSL_CERT_FILE={CertificateFile}";

    /// <summary>Issues a certificate for localhost, and returns a file that holds it and its private key.</summary>
    public string Issue(bool includesAddress = false, X509Extension? extension = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        if (includesAddress)
            names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        if (extension is not null)
            request.CertificateExtensions.Add(extension);

        using var withKey = Sign(request, key);
        var file = Path.Combine(_folder.FullName, $"{withKey.SerialNumber}.pem");
        File.WriteAllText(file, withKey.ExportPemWithKey());
        return file;
    }

    /// <summary>Returns a list in PEM that revokes the certificates in the given files.</summary>
    public string CreateRevocationList(params string[] files)
    {
        var list = new CertificateRevocationListBuilder();
        foreach (var file in files)
        {
            using var revoked = X509Certificate2.CreateFromPemFile(file);
            list.AddEntry(revoked);
        }

        var signed = list.Build(
            _certificate, files.Length, _certificate.NotAfter, HashAlgorithmName.SHA256, null, _certificate.NotBefore);
        return PemEncoding.WriteString("X509 CRL", signed);
    }

    public void Dispose()
    {
        _certificate.Dispose();
        _folder.Delete(recursive: true);
    }

    private X509Certificate2 Sign(CertificateRequest request, ECDsa key)
    {
        var serial = Guid.NewGuid().ToByteArray();
        using var signed = request.Create(_certificate, _certificate.NotBefore, _certificate.NotAfter, serial);
        return signed.CopyWithPrivateKey(key);
    }
}
