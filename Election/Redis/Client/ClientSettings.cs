using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using StackExchange.Redis;
using StackExchange.Redis.Configuration;

namespace AspireElection.Stores.Redis;

/// <summary>How the application's client connects, which the store's separate connections must follow.</summary>
/// <param name="options">The client's options.</param>
/// <param name="isComplete">False if the options were parsed from a client's description, without callbacks.</param>
internal sealed class ClientSettings(ConfigurationOptions options, bool isComplete = true)
{
    public ConfigurationOptions Options => options;

    public static ClientSettings Of(IConnectionMultiplexer client) =>
        new(client.CopyOptions(), isComplete: client.LiveOptions() is not null);

    /// <summary>Performs the TLS handshake as the client does.</summary>
    /// <exception cref="NotSupportedException">The client's certificate callbacks are inaccessible.</exception>
    public SslStream Authenticate(Stream plain, EndPoint server)
    {
        // The default validation could accept a certificate that the application rejects, and reveal the password.
        if (!isComplete)
        {
            throw new NotSupportedException(
                $"the client's certificate callbacks are inaccessible; {ClientCheck.Remedy}");
        }

#pragma warning disable SER009 // Only this experimental type exposes the callbacks and the expected host name.
        var tls = new TlsOptions(options);
#pragma warning restore SER009
        var host = tls.ResolveHost(server);
        var secure = new SslStream(
            plain, leaveInnerStreamOpen: false, tls.CertificateValidationCallback, tls.CertificateSelectionCallback);
        try
        {
            secure.AuthenticateAsClient(tls.GetSslClientAuthenticationOptions(host) ?? CreateTlsOptions(host));
            return secure;
        }
        catch
        {
            secure.Dispose();
            throw;
        }
    }

    private SslClientAuthenticationOptions CreateTlsOptions(string host)
    {
        // The client ignores checkCertificateRevocation, which is true by default, unless sslProtocols is set.
        var checksRevocation = options.SslProtocols is not null && options.CheckCertificateRevocation;
        return new SslClientAuthenticationOptions
        {
            TargetHost = host,
            EnabledSslProtocols = options.SslProtocols.GetValueOrDefault(),
            CertificateRevocationCheckMode = checksRevocation ? X509RevocationMode.Online : X509RevocationMode.NoCheck,
        };
    }
}
