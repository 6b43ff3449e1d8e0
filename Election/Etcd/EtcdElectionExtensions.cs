using AspireElection.Stores;
using AspireElection.Stores.Etcd;
using AspireElection.Timing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>Extension methods that configure an election to use etcd.</summary>
public static class EtcdElectionExtensions
{
    /// <summary>Uses etcd as the election's store.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="connectionString">
    /// A connection string in the format of <see cref="EtcdOptions.Parse"/>, or the name of one in the host's
    /// configuration (<c>ConnectionStrings:name</c>).
    /// </param>
    /// <param name="keyPrefix">The prefix of all keys. See <see cref="EtcdOptions.KeyPrefix"/>.</param>
    /// <exception cref="FormatException">The connection string is invalid.</exception>
    public static ElectionBuilder UseEtcd(this ElectionBuilder election, string connectionString, string keyPrefix)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentNullException.ThrowIfNull(connectionString);
        // Names of connection strings do not contain the characters :/;=, so the argument is an etcd address, although
        // possibly an invalid one.
        if (connectionString.AsSpan().ContainsAny(":/;=,"))
            return election.UseEtcd(EtcdOptions.Parse(connectionString).WithPrefix(keyPrefix));
        return election.UseStore(services => new EtcdStore(
            EtcdOptions.Parse(
                services.GetService<IConfiguration>()?.GetConnectionString(connectionString)
                ?? throw new InvalidOperationException(
                    "The host's configuration has no connection string named " +
                    $"{UntrustedText.Name(connectionString)}. Add it as ConnectionStrings:NAME, " +
                    "or pass an address that starts with http:// or https://."))
                        .WithPrefix(keyPrefix),
            BootClock.Instance));
    }

    /// <inheritdoc cref="UseEtcd(ElectionBuilder, string, string)"/>
    public static ElectionBuilder UseEtcd(this ElectionBuilder election, string connectionString) =>
        election.UseEtcd(connectionString, "");

    /// <summary>Uses etcd as the election's store.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="options">
    /// The connection options. If they are invalid, the host fails to start with an <see cref="ArgumentException"/>.
    /// </param>
    public static ElectionBuilder UseEtcd(this ElectionBuilder election, EtcdOptions options)
    {
        ArgumentNullException.ThrowIfNull(election);
        return election.UseStore(_ => new EtcdStore(options, BootClock.Instance));
    }
}
