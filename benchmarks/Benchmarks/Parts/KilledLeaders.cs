using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Benchmarks.Rounds;

namespace AspireElection.Benchmarks.Parts;

/// <summary>
/// Kills the leader's process and measures the failover, in the setups where a follower can detect the crash.
/// </summary>
internal sealed class KilledLeaders : IPart
{
    public string Name => "killed-leaders";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(150);

    public async Task MeasureAsync(Run run)
    {
        Elector[] postgres = [.. await Elector.OnPostgresAsync(run.Servers), await Elector.BareLockAsync(run.Servers)];
        await CreateContest(TimeSpan.FromSeconds(95)).RunInterleavedAsync(
            [.. EarlyFailovers(postgres[0]), .. postgres.Skip(1).Select(e => new Pair(e, Names.Killed))]);
        var redis = (await Elector.OnRedisAsync(run.Servers))[0];
        await CreateContest(TimeSpan.FromSeconds(40))
            .RunInterleavedAsync([new Pair(Elector.OnFiles(run.Servers), Names.Killed), .. EarlyFailovers(redis)]);

        Contest CreateContest(TimeSpan timeLimit) => new(run, timeLimit)
        {
            WarmUpRounds = 1,
            SettlingTime = TimeSpan.FromSeconds(0.5),
            Period = TimeSpan.FromSeconds(1),
        };
    }

    private static Pair[] EarlyFailovers(Elector own) =>
    [
        new(own with { Kind = "neighbour" }, Names.KilledOnSameMachine),
        // An election on Redis fails over on a disconnect at most once per lease duration.
        new(own with { Kind = "connected" }, Names.KilledWithDisconnectFailover) { UsesNewElectionPerRound = true },
    ];
}
