using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>
/// Asserts the recovery times that the documentation states. Every fault runs once on each engine; a configuration that
/// shares an engine with another gets only the faults in which it can differ.
/// </summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Timing)]
public abstract class TimedFaultTests(string store, StoreCluster cluster) : IClassFixture<StoreCluster>
{
    private protected static TheoryData<string> Names(IEnumerable<Fault> faults) => [.. faults.Select(f => f.Name)];

    /// <summary>The faults whose outcome depends on how the store treats a closed connection.</summary>
    private protected static IEnumerable<Fault> Disconnections =>
        [.. ConnectionFaults.All, FaultTable.Find("leader killed"), FaultTable.Find("leader frozen for three leases")];

    protected Task RunAsync(string fault) => cluster.InjectAsync(store, fault, timed: true);
}

public sealed class RedisTimedFaultTests(StoreCluster cluster) : TimedFaultTests("redis", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.On("redis"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

public sealed class RedisDisconnectTimedFaultTests(StoreCluster cluster)
    : TimedFaultTests(Testbed.RedisWithFailoverOnDisconnect, cluster)
{
    public static TheoryData<string> Faults => Names(Disconnections);

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

public sealed class RedisSentinelTimedFaultTests(StoreCluster cluster) : TimedFaultTests(Testbed.Sentinel, cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.On(Testbed.Sentinel));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

public sealed class PostgresTimedFaultTests(StoreCluster cluster) : TimedFaultTests("postgres", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.On("postgres"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

public sealed class PostgresDisconnectTimedFaultTests(StoreCluster cluster)
    : TimedFaultTests(PostgresTestbed.WithFailoverOnDisconnect, cluster)
{
    public static TheoryData<string> Faults =>
    [
        .. Disconnections.Select(fault => fault.Name),
        PostgresFaults.Terminated,
        PostgresFaults.CutOffAndTerminated,
        "busy leader's connection reset",
    ];

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

public sealed class EtcdTimedFaultTests(StoreCluster cluster) : TimedFaultTests("etcd", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.On("etcd"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

public sealed class KubernetesTimedFaultTests(StoreCluster cluster) : TimedFaultTests("kubernetes", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.On("kubernetes"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

public sealed class FileTimedFaultTests(StoreCluster cluster) : TimedFaultTests("file", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.On("file"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

public sealed class QuorumTimedFaultTests(StoreCluster cluster) : TimedFaultTests("quorum", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.On("quorum"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

/// <remarks>MariaDB represents the record engine.</remarks>
public sealed class MariaDbTimedFaultTests(StoreCluster cluster) : TimedFaultTests("mariadb", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.On("mariadb"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

public sealed class MySqlTimedFaultTests(StoreCluster cluster) : TimedFaultTests("mysql", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.OnAdapter("mysql"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

public sealed class PgBouncerTimedFaultTests(StoreCluster cluster) : TimedFaultTests("pgbouncer", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.OnAdapter("pgbouncer"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

public sealed class SqliteTimedFaultTests(StoreCluster cluster) : TimedFaultTests("sqlite", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.OnAdapter("sqlite"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}

public sealed class AzuriteTimedFaultTests(StoreCluster cluster) : TimedFaultTests("azurite", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.OnAdapter("azurite"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers_in_the_documented_time(string fault) => RunAsync(fault);
}
