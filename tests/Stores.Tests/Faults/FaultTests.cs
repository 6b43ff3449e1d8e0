using AspireElection.Faults.Harness;

namespace AspireElection.Faults;

/// <summary>
/// Injects each kind of fault into real processes and servers, on the store that it affects most. Asserts safety and
/// eventual progress; <see cref="TimedFaultTests"/> asserts the recovery times. These tests mostly wait for leases to
/// expire, so the subclasses run concurrently.
/// </summary>
public abstract class FaultTests(string store, StoreCluster cluster) : IClassFixture<StoreCluster>
{
    private protected static TheoryData<string> On(string store, params IEnumerable<Fault>[] kinds) =>
        [.. kinds.SelectMany(faults => faults).Where(f => f.MostAffectedStore == store).Select(f => f.Name)];

    protected Task RunAsync(string fault) => cluster.InjectAsync(store, fault, timed: false);
}

public sealed class ProcessAndServerFaultsOnRedis(StoreCluster cluster) : FaultTests("redis", cluster)
{
    public static TheoryData<string> Faults => On("redis", ProcessFaults.All, ServerFaults.All, RedisFaults.All);

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class ConnectionFaultsOnRedis(StoreCluster cluster) : FaultTests("redis", cluster)
{
    public static TheoryData<string> Faults => On("redis", ConnectionFaults.All);

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

/// <remarks>
/// Two leaders are allowed only if the server sees the leader's connection close and the leader does not.
/// </remarks>
public sealed class FaultsOnConnectedRedis(StoreCluster cluster)
    : FaultTests(Testbed.RedisWithFailoverOnDisconnect, cluster)
{
    public static TheoryData<string> Faults =>
        ["leader killed", "leader's connection reset", "leader's connection half-open, the server forgot it"];

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

/// <remarks>
/// Sentinel needs over ten seconds to reconfigure the old primary, too long for the integration test tier.
/// </remarks>
[FullTier]
public sealed class FaultsOnSentinel(StoreCluster cluster) : FaultTests(Testbed.Sentinel, cluster)
{
    public static TheoryData<string> Faults => On(Testbed.Sentinel, RedisFaults.All);

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnPostgres(StoreCluster cluster) : FaultTests("postgres", cluster)
{
    public static TheoryData<string> Faults => On("postgres", FaultTable.All);

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnEtcd(StoreCluster cluster) : FaultTests("etcd", cluster)
{
    /// <remarks>The lease of a killed leader ends later on etcd than on any other store.</remarks>
    public static TheoryData<string> Faults => ["leader killed", .. EtcdFaults.All.Select(f => f.Name)];

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnKubernetes(StoreCluster cluster) : FaultTests("kubernetes", cluster)
{
    public static TheoryData<string> Faults => On("kubernetes", FaultTable.All);

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnQuorum(StoreCluster cluster) : FaultTests("quorum", cluster)
{
    public static TheoryData<string> Faults => On("quorum", FaultTable.All);

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnFiles(StoreCluster cluster) : FaultTests("file", cluster)
{
    public static TheoryData<string> Faults => On("file", FaultTable.All);

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}
