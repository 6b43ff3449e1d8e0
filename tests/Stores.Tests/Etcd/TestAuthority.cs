using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AspireElection.Tests.Etcd;

/// <summary>
/// A root and an intermediate certificate authority. Its files are world-readable, because the server runs under
/// another account.
/// </summary>
internal sealed class TestAuthority : IDisposable
{
    private const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute |
        UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("election-certificates-");
    private readonly DateTimeOffset _now = DateTimeOffset.UtcNow;
    private readonly X509Certificate2 _root;
    private readonly X509Certificate2 _intermediate;

    /// <summary>
    /// Creates both certificate authorities, and root-signed certificates named <c>server</c> and <c>client</c>.
    /// </summary>
    public TestAuthority()
    {
        if (!OperatingSystem.IsWindows())
            _folder.UnixFileMode = Readable;
        using var rootKey = NewKey();
        _root = AuthorityRequest(rootKey).CreateSelfSigned(_now.AddHours(-3), _now.AddHours(3));
        using var key = NewKey();
        using var signed = AuthorityRequest(key).Create(_root, _now.AddHours(-2), _now.AddHours(2), NewSerial());
        _intermediate = signed.CopyWithPrivateKey(key);
        System.IO.File.WriteAllText(File, _root.ExportCertificatePem());
        Sign("server");
        Sign("client");
    }

    /// <summary>The path of the root certificate's PEM file.</summary>
    public string File => Path.Combine(_folder.FullName, "ca.pem");

    public string Certificate(string name) => Path.Combine(_folder.FullName, $"{name}.pem");

    public string Key(string name) => Path.Combine(_folder.FullName, $"{name}.key");

    /// <summary>Writes a certificate for 127.0.0.1 and its key, replacing any of the same name.</summary>
    public void Sign(string name, bool byIntermediate = false, bool expired = false)
    {
        using var key = NewKey();
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        // etcd's gateway also uses the server's certificate as a client certificate.
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")], false));
        var issuer = byIntermediate ? _intermediate : _root;
        using var signed = request.Create(
            issuer, _now.AddHours(-1), _now.AddMinutes(expired ? -30 : 30), NewSerial());
        var chain = byIntermediate ? "\n" + _intermediate.ExportCertificatePem() : "";
        System.IO.File.WriteAllText(Certificate(name), signed.ExportCertificatePem() + chain);
        System.IO.File.WriteAllText(Key(name), key.ExportECPrivateKeyPem());
    }

    public void Dispose()
    {
        _root.Dispose();
        _intermediate.Dispose();
        _folder.Delete(recursive: true);
    }

    private static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private static byte[] NewSerial() => RandomNumberGenerator.GetBytes(8);

    private static CertificateRequest AuthorityRequest(ECDsa key)
    {
        var request = new CertificateRequest($"CN=Test authority {Guid.NewGuid():N}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        return request;
    }
}
