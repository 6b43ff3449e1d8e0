using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AspireElection.Stores.Etcd;

/// <summary>The certificates of both sides.</summary>
internal static class EtcdTls
{
    /// <exception cref="ArgumentException">A file cannot be read.</exception>
    public static SslClientAuthenticationOptions Of(EtcdOptions options)
    {
        try
        {
            return Read(options);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ArgumentException(
                $"etcd {options}: its certificates cannot be read ({exception.GetType().Name}); look at CaFile, CertificateFile and KeyFile", nameof(options), exception);
        }
    }

    private static SslClientAuthenticationOptions Read(EtcdOptions options)
    {
        var tls = new SslClientAuthenticationOptions();
        if (options.CaFile is { } authority)
        {
            tls.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                VerificationTimeIgnored = true,
            };
            tls.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile(authority);
        }

        if (options.CertificateFile is { } certificate)
        {
            using var own = X509Certificate2.CreateFromPemFile(certificate, options.KeyFile ?? certificate);
            // A key that lives in memory only is refused by the TLS of some systems.
            tls.ClientCertificates = [X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null)];
        }

        return tls;
    }
}
