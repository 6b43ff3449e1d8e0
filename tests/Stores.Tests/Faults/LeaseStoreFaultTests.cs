using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

public sealed class FaultsOnRedis(StoreCluster cluster) : FaultTests("redis", cluster)
{
    public static TheoryData<string> Faults => WithShortLease("redis");

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class ThreadPoolFaultsOnRedis(StoreCluster cluster) : FaultTests("redis", cluster)
{
    public static TheoryData<string> Faults => WithBlockedPool("redis");

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class StableTermFaultsOnRedis(StoreCluster cluster) : FaultTests("redis", cluster)
{
    public static TheoryData<string> Faults => WithStableTerm("redis");

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnPostgres(StoreCluster cluster) : FaultTests("postgres", cluster)
{
    public static TheoryData<string> Faults => WithShortLease("postgres");

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class ThreadPoolFaultsOnPostgres(StoreCluster cluster) : FaultTests("postgres", cluster)
{
    public static TheoryData<string> Faults => WithBlockedPool("postgres");

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class StableTermFaultsOnPostgres(StoreCluster cluster) : FaultTests("postgres", cluster)
{
    public static TheoryData<string> Faults => WithStableTerm("postgres");

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

/// <remarks>
/// On Redis, two leaders are allowed only if the server sees the leader's connection close and the leader does not.
/// </remarks>
public sealed class FaultsWithFailoverOnDisconnect(StoreCluster cluster)
    : FaultTests(Testbed.RedisWithFailoverOnDisconnect, cluster)
{
    public static TheoryData<string> Faults =>
        ["leader killed", "leader's connection reset", "leader's connection half-open, the server forgot it"];

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

/// <remarks>On PostgreSQL, two leaders are allowed from the end of a session until its leader notices.</remarks>
public sealed class DisconnectFaultsOnPostgres(StoreCluster cluster)
    : FaultTests(PostgresTestbed.WithFailoverOnDisconnect, cluster)
{
    public static TheoryData<string> Faults =>
        ["leader killed", PostgresFaults.Terminated, PostgresFaults.CutOffAndTerminated];

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnSentinel(StoreCluster cluster) : FaultTests(Testbed.Sentinel, cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.On(Testbed.Sentinel));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnEtcd(StoreCluster cluster) : FaultTests("etcd", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.SpecificTo("etcd"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnKubernetes(StoreCluster cluster) : FaultTests("kubernetes", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.SpecificTo("kubernetes"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnQuorum(StoreCluster cluster) : FaultTests("quorum", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.SpecificTo("quorum"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnFiles(StoreCluster cluster) : FaultTests("file", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.SpecificTo("file"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}
