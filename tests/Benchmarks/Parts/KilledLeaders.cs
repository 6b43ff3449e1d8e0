using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Benchmarks.Rounds;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Kills the leader's process, and measures the failover if a follower can detect the crash.</summary>
internal sealed class KilledLeaders : IPart
{
    public string Name => "killed-leaders";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(150);

    public async Task MeasureAsync(Run run)
    {
        Elector[] postgres = [.. await Elector.OnPostgresAsync(run.Servers), await Elector.BareLockAsync(run.Servers)];
        await For(TimeSpan.FromSeconds(95)).ByTurnsAsync(postgres.Select(e => new Pair(e, Names.Killed)));
        var redis = (await Elector.OnRedisAsync(run.Servers))[0];
        await For(TimeSpan.FromSeconds(40)).ByTurnsAsync(
            new Pair(Elector.OnFiles(run.Servers), Names.Killed),
            new Pair(redis with { Kind = "neighbour" }, Names.KilledNear),
            // An election fails over on a disconnect at most once per lease duration, so each round uses a new
            // election.
            new Pair(redis with { Kind = "connected" }, Names.KilledConnected) { BeginsAnew = true });

        Contest For(TimeSpan limit) => new(run, limit) { WarmUp = 1, Settling = TimeSpan.FromSeconds(0.5), Period = TimeSpan.FromSeconds(1) };
    }
}
