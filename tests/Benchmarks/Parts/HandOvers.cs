using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Benchmarks.Rounds;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures the time from a leader's resignation until a waiting follower leads.</summary>
internal sealed class HandOvers : IPart
{
    private const int WarmUp = 4;

    public string Name => "hand-overs";

    public bool IsQuick => true;

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(run.Quick ? 20 : 380);

    public async Task MeasureAsync(Run run)
    {
        var (redis, postgres, etcd) = (await Elector.OnRedisAsync(run.Servers), await Elector.OnPostgresAsync(run.Servers), await Elector.OnEtcdAsync(run.Servers));
        var told = new Contest(run, TimeSpan.FromSeconds(50)) { WarmUp = WarmUp };
        if (run.Quick)
        {
            await told.ByTurnsAsync(Pairs(redis[0], postgres[0], postgres[1], etcd));
            return;
        }

        // Measure one store at a time, because dozens of idle processes would distort millisecond timings.
        await told.ByTurnsAsync(Pairs([.. postgres, await Elector.BareLockAsync(run.Servers)]));
        await new Contest(run, TimeSpan.FromSeconds(50)) { WarmUp = WarmUp, Period = TimeSpan.FromSeconds(1) }.ByTurnsAsync(Pairs(redis));
        await new Contest(run, TimeSpan.FromSeconds(15)) { WarmUp = WarmUp }.ByTurnsAsync(Pairs(etcd, Elector.OnQuorum(run.Servers), Elector.OnFiles(run.Servers)));
        await Slow(TimeSpan.FromSeconds(55)).ByTurnsAsync(Pairs(await Elector.OfJobsAsync(run.Servers)));
        await Slow(TimeSpan.FromSeconds(130)).ByTurnsAsync(Pairs(await Elector.OnKubernetesAsync(run)));

        Contest Slow(TimeSpan limit) => new(run, limit) { WarmUp = 1, Settling = TimeSpan.FromSeconds(1), Period = TimeSpan.FromSeconds(2) };
    }

    private static IEnumerable<Pair> Pairs(params Elector[] electors) => electors.Select(e => new Pair(e, Names.Resigned));
}
