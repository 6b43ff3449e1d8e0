using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Etcd;

/// <summary>An etcd that requires TLS and a client certificate.</summary>
public sealed class TlsEtcd : IAsyncLifetime
{
    public TlsEtcd() => Server = EtcdServer.With(
        $"--cert-file {Authority.Certificate("server")} --key-file {Authority.Key("server")} " +
        $"--client-cert-auth --trusted-ca-file {Authority.File}");

    public EtcdServer Server { get; }

    internal TestAuthority Authority { get; } = new();

    public ValueTask InitializeAsync() => Server.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        Authority.Dispose();
    }
}
