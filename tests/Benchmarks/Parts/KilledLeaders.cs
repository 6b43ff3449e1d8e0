using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Benchmarks.Rounds;

namespace AspireElection.Benchmarks.Parts;

/// <summary>The process of the leader is killed, and another one sees it and leads.</summary>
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
            // In one election one leader in a lease is replaced so.
            new Pair(redis with { Kind = "connected" }, Names.KilledConnected) { BeginsAnew = true });

        Contest For(TimeSpan limit) => new(run, limit) { WarmUp = 1, Settling = TimeSpan.FromSeconds(0.5), Period = TimeSpan.FromSeconds(1) };
    }
}
