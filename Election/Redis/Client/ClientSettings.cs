using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using StackExchange.Redis;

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
        if (!isComplete || options.CertificateCallbacks() is not { } callbacks)
        {
            throw new NotSupportedException(
                $"the client's certificate callbacks are inaccessible; {ClientCheck.Remedy}");
        }

        var host = options.TlsHost(server);
        var secure = new SslStream(plain, leaveInnerStreamOpen: false, callbacks.Validation, callbacks.Selection);
        try
        {
            secure.AuthenticateAsClient(options.SslClientAuthenticationOptions?.Invoke(host) ?? CreateTlsOptions(host));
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
