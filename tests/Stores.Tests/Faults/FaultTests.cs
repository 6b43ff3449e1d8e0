using System.Globalization;
using AspireElection.Faults.Harness;

namespace AspireElection.Faults;

/// <summary>Real processes, real servers, and everything that goes wrong with them.</summary>
public abstract class FaultTests(string store, StoreCluster clusters, ITestOutputHelper output) : IClassFixture<StoreCluster>
{
    protected static TheoryData<string> On(string store, bool hardest) =>
        [.. FaultTable.All.Where(f => f.Stores.Contains(store) && (f.Hardest == store) == hardest).Select(f => f.Name)];

    protected async Task RunAsync(string name)
    {
        var fault = FaultTable.Find(name);
        var cluster = await clusters.OnAsync(store);
        try
        {
            cluster.Weigh();
            var strike = await Strike.BeginAsync(cluster, fault, new Random(1));
            strike = await strike.RunToRestAsync();
            await cluster.CheckJobsAsync(fault.Wipes);
            cluster.CheckGrowth();
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{store}: {name}: {strike}"));
            Assert.True(cluster.Recording.Complaints() is [], string.Join('\n', [.. cluster.Recording.Complaints(), cluster.Text()]));
        }
        catch
        {
            await clusters.ForgetAsync();
            throw;
        }
    }
}

[Collection(FaultLanes.First)]
public sealed class FaultsOnRedis(StoreCluster clusters, ITestOutputHelper output) : FaultTests("redis", clusters, output)
{
    public static TheoryData<string> Hardest => On("redis", hardest: true);

    public static TheoryData<string> Rest => On("redis", hardest: false);

    [Theory, MemberData(nameof(Hardest))]
    public Task Where_it_hits_hardest(string fault) => RunAsync(fault);

    [Theory, MemberData(nameof(Rest)), FullTier]
    public Task Elsewhere(string fault) => RunAsync(fault);
}

/// <remarks>Two may lead only where the server alone sees the leader's connection close.</remarks>
[Collection(FaultLanes.Third)]
public sealed class FaultsOnConnectedRedis(StoreCluster clusters, ITestOutputHelper output) : FaultTests(Ground.Connected, clusters, output)
{
    private static readonly string[] s_hardest = ["leader killed", "leader's connection reset", "leader's connection half-open, the server forgot it"];

    public static TheoryData<string> Hardest => [.. s_hardest];

    public static TheoryData<string> Rest =>
        [.. FaultTable.All.Where(f => f.Stores.Contains("redis") && !s_hardest.Contains(f.Name)).Select(f => f.Name)];

    [Theory, MemberData(nameof(Hardest))]
    public Task Where_it_hits_hardest(string fault) => RunAsync(fault);

    [Theory, MemberData(nameof(Rest)), FullTier]
    public Task Elsewhere(string fault) => RunAsync(fault);
}

/// <remarks>Alone: a leader whose term the server ends has 50 ms to notice, and needs a core for that.</remarks>
[Collection(FaultTestsAlone.Name)]
public sealed class FaultsOnPostgres(StoreCluster clusters, ITestOutputHelper output) : FaultTests("postgres", clusters, output)
{
    public static TheoryData<string> Hardest => On("postgres", hardest: true);

    public static TheoryData<string> Rest => On("postgres", hardest: false);

    [Theory, MemberData(nameof(Hardest))]
    public Task Where_it_hits_hardest(string fault) => RunAsync(fault);

    [Theory, MemberData(nameof(Rest)), FullTier]
    public Task Elsewhere(string fault) => RunAsync(fault);
}

/// <remarks>Alone: a leader whose term the server ends has 50 ms to notice, and needs a core for that.</remarks>
[Collection(FaultTestsAlone.Name)]
public sealed class FaultsOnEtcd(StoreCluster clusters, ITestOutputHelper output) : FaultTests("etcd", clusters, output)
{
    /// <summary>It hits etcd harder than the others: a dead leader's lease ends last there.</summary>
    private const string LeaderKilled = "leader killed";

    public static TheoryData<string> Hardest => [LeaderKilled, .. EtcdFaults.All.Select(f => f.Name)];

    public static TheoryData<string> Rest =>
        [.. FaultTable.All.Where(f => f.Stores.Contains("etcd") && f.Hardest != "etcd" && f.Name != LeaderKilled).Select(f => f.Name)];

    [Theory, MemberData(nameof(Hardest))]
    public Task Where_it_hits_hardest(string fault) => RunAsync(fault);

    [Theory, MemberData(nameof(Rest)), FullTier]
    public Task Elsewhere(string fault) => RunAsync(fault);
}

[Collection(FaultLanes.First)]
public sealed class FaultsOnKubernetes(StoreCluster clusters, ITestOutputHelper output) : FaultTests("kubernetes", clusters, output)
{
    public static TheoryData<string> Hardest => On("kubernetes", hardest: true);

    public static TheoryData<string> Rest => On("kubernetes", hardest: false);

    [Theory, MemberData(nameof(Hardest))]
    public Task Where_it_hits_hardest(string fault) => RunAsync(fault);

    [Theory, MemberData(nameof(Rest)), FullTier]
    public Task Elsewhere(string fault) => RunAsync(fault);
}

/// <remarks>Alone: three processes that start at once need the whole machine to keep their bound.</remarks>
[Collection(FaultTestsAlone.Name)]
public sealed class FaultsOnQuorum(StoreCluster clusters, ITestOutputHelper output) : FaultTests("quorum", clusters, output)
{
    public static TheoryData<string> Hardest => On("quorum", hardest: true);

    public static TheoryData<string> Rest => On("quorum", hardest: false);

    [Theory, MemberData(nameof(Hardest))]
    public Task Where_it_hits_hardest(string fault) => RunAsync(fault);

    [Theory, MemberData(nameof(Rest)), FullTier]
    public Task Elsewhere(string fault) => RunAsync(fault);
}

[Collection(FaultLanes.Third)]
public sealed class FaultsOnFiles(StoreCluster clusters, ITestOutputHelper output) : FaultTests("file", clusters, output)
{
    public static TheoryData<string> Hardest => On("file", hardest: true);

    public static TheoryData<string> Rest => On("file", hardest: false);

    [Theory, MemberData(nameof(Hardest))]
    public Task Where_it_hits_hardest(string fault) => RunAsync(fault);

    [Theory, MemberData(nameof(Rest)), FullTier]
    public Task Elsewhere(string fault) => RunAsync(fault);
}
