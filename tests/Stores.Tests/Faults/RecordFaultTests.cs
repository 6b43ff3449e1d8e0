namespace AspireElection.Faults;

/// <summary>
/// Injects the main faults on each server of the SQL and blob stores. <see cref="TimedFaultTests"/> injects the others,
/// and also covers MySQL.
/// </summary>
public abstract class RecordFaultTests(string store, StoreCluster cluster) : FaultTests(store, cluster)
{
    private static readonly string[] Main =
    [
        "leader killed",
        "leader frozen for three leases",
        "leader cut off",
        "server restarted",
        "server slower than the renew period",
        RecordFaults.Wiped,
        RecordFaults.AcquireReplyLost,
        RecordFaults.WriteLockHeld,
    ];

    private protected static TheoryData<string> MainFaultsOn(string store) =>
        [.. Main.Where(name => FaultTable.Find(name).Stores.Contains(store))];
}

public sealed class FaultsOnMariaDb(StoreCluster cluster) : RecordFaultTests("mariadb", cluster)
{
    public static TheoryData<string> Faults => MainFaultsOn("mariadb");

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnPgBouncer(StoreCluster cluster) : RecordFaultTests("pgbouncer", cluster)
{
    public static TheoryData<string> Faults => MainFaultsOn("pgbouncer");

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

public sealed class FaultsOnSqlite(StoreCluster cluster) : RecordFaultTests("sqlite", cluster)
{
    public static TheoryData<string> Faults => MainFaultsOn("sqlite");

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

/// <remarks>
/// The emulator has one thread. On saturated cores it responds too slowly for any leader to keep a two-second lease.
/// </remarks>
[Collection(ExclusiveMachine.Name)]
public sealed class FaultsOnAzurite(StoreCluster cluster) : RecordFaultTests("azurite", cluster)
{
    public static TheoryData<string> Faults => MainFaultsOn("azurite");

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}

/// <remarks>These tests are skipped unless a server is configured, so they include every fault that applies.</remarks>
public sealed class FaultsOnSqlServer(StoreCluster cluster) : FaultTests("sqlserver", cluster)
{
    public static TheoryData<string> Faults =>
        [.. FaultTable.All.Where(f => f.Stores.Contains("sqlserver")).Select(f => f.Name)];

    [Theory, MemberData(nameof(Faults))]
    public Task The_election_stays_safe_and_recovers(string fault) => RunAsync(fault);
}
