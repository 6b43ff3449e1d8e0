using AspireElection.Stores.Quorum;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Hosting;

/// <summary>Configures elections to use the quorum store, in which the nodes elect a leader among themselves.</summary>
public static class QuorumElectionExtensions
{
    /// <summary>Elects the leader by a majority of the peers, without an external store.</summary>
    /// <param name="election">The election to configure.</param>
    /// <param name="options">
    /// This peer's identity and the peer list. The host must serve <c>/quorum</c>; see
    /// <see cref="QuorumStore.ServeAsync"/>.
    /// </param>
    /// <remarks>
    /// Host startup fails with an <see cref="ArgumentException"/> if the options are invalid, and with a
    /// <see cref="StoreUnavailableException"/> if the data folder is unusable or in use by another process.
    /// </remarks>
    public static ElectionBuilder UseQuorum(this ElectionBuilder election, QuorumOptions options)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentNullException.ThrowIfNull(options);
        election.Services.AddQuorumPeer(options);
        return election.UseStore(services => services.GetRequiredService<QuorumStore>());
    }

    /// <summary>
    /// Registers a quorum peer that several elections can share. <see cref="UseQuorum"/> calls this for a single
    /// election.
    /// </summary>
    public static IServiceCollection AddQuorumPeer(this IServiceCollection services, QuorumOptions options) =>
        services.AddSingleton(provider => new QuorumStore(
            options,
            BootClock.Instance,
            provider.GetService<ILoggerFactory>()?.CreateLogger("AspireElection.Quorum"),
            ElectionTelemetry.MajorityChanged,
            name => ElectionTelemetry.SightingDropped(name, "quorum")));
}
