using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// The TLS certificate files of an etcd store. They are read for every new connection, so that rotated certificates
/// take effect.
/// </summary>
internal sealed class EtcdCertificates
{
    private readonly ReloadingPem<X509ChainPolicy>? _trust;
    private readonly ReloadingPem<SslStreamCertificateContext>? _client;

    /// <exception cref="ArgumentException">A file is missing, unreadable or invalid.</exception>
    public EtcdCertificates(EtcdOptions options)
    {
        if (options.CaFile is { } authority)
            _trust = new("CaFile", [authority], static pem => ParseTrust(pem[0]));
        if (options.CertificateFile is { } certificate)
        {
            _client = new(
                "CertificateFile and KeyFile",
                [certificate, options.KeyFile ?? certificate],
                static pem => ParseClient(pem[0], pem[1]));
        }

        if (LastFailure is { } failure)
            throw new ArgumentException($"etcd {options}: {failure.Message}", nameof(options), failure);
    }

    /// <summary>Why the latest read of the certificate files failed, or null if it succeeded.</summary>
    public IOException? LastFailure => _trust?.LastFailure ?? _client?.LastFailure;

    /// <summary>
    /// Returns the settings for one TLS handshake, from the latest valid contents of the certificate files.
    /// </summary>
    public SslClientAuthenticationOptions Load() => new()
    {
        CertificateChainPolicy = _trust?.Load().Clone(),
        ClientCertificateContext = _client?.Load(),
        // A resumed TLS session would keep the certificates of the handshake that created it.
        AllowTlsResume = false,
    };

    private static X509ChainPolicy ParseTrust(string pem)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            // Validates certificates at the time of each TLS handshake, not at the time when the chain policy was
            // created.
            VerificationTimeIgnored = true,
        };
        policy.CustomTrustStore.AddRange(ParseCertificates(pem));
        return policy;
    }

    private static SslStreamCertificateContext ParseClient(string certificatePem, string keyPem)
    {
        var intermediates = ParseCertificates(certificatePem);
        intermediates.RemoveAt(0);
        using var ephemeral = X509Certificate2.CreateFromPem(certificatePem, keyPem);
        // The TLS implementations of Windows and macOS reject a private key that exists only in memory.
        var leaf = X509CertificateLoader.LoadPkcs12(ephemeral.Export(X509ContentType.Pkcs12), null);
        return SslStreamCertificateContext.Create(leaf, intermediates, offline: true);
    }

    private static X509Certificate2Collection ParseCertificates(string pem)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(pem);
        // ImportFromPem skips an unterminated PEM block, so a half-written certificate chain would pass for a shorter
        // one.
        if (certificates.Count < pem.AsSpan().Count("-----BEGIN CERTIFICATE-----"))
            throw new CryptographicException("The file contains an incomplete PEM certificate.");
        if (certificates.Count == 0)
            throw new CryptographicException("The file contains no PEM certificate.");
        return certificates;
    }
}
