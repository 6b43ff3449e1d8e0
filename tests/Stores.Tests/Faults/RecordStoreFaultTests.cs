namespace AspireElection.Tests.Faults;

public sealed class FaultsOnMariaDb(StoreCluster cluster) : FaultTests("mariadb", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.OnAdapter("mariadb"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnPgBouncer(StoreCluster cluster) : FaultTests("pgbouncer", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.OnAdapter("pgbouncer"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnSqlite(StoreCluster cluster) : FaultTests("sqlite", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.OnAdapter("sqlite"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

/// <remarks>
/// The emulator has one thread. On saturated cores it responds too slowly for any leader to keep a two-second lease.
/// </remarks>
[Collection(ExclusiveMachine.Name)]
public sealed class FaultsOnAzurite(StoreCluster cluster) : FaultTests("azurite", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.OnAdapter("azurite"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

/// <remarks>The timing suite omits SQL Server, so every fault that applies runs here.</remarks>
[Suite(TestSuite.SqlServer)]
public sealed class FaultsOnSqlServer(StoreCluster cluster) : FaultTests("sqlserver", cluster)
{
    public static TheoryData<string> Faults => Names(FaultTable.On("sqlserver"));

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}
