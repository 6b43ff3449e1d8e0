using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Benchmarks.Rounds;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures the time from a leader's resignation until a waiting follower leads.</summary>
internal sealed class Handovers : IPart
{
    private const int WarmUp = 4;

    public string Name => "hand-overs";

    public bool IsQuick => true;

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(run.Quick ? 20 : 380);

    public async Task MeasureAsync(Run run)
    {
        var (redis, postgres, etcd) = (
            await Elector.OnRedisAsync(run.Servers),
            await Elector.OnPostgresAsync(run.Servers),
            await Elector.OnEtcdAsync(run.Servers));
        var notifiedContest = new Contest(run, TimeSpan.FromSeconds(50)) { WarmUpRounds = WarmUp };
        if (run.Quick)
        {
            await notifiedContest.RunInterleavedAsync(Pairs(redis[0], postgres[0], postgres[1], etcd));
            return;
        }

        // Measure one store at a time, because dozens of idle processes would distort millisecond timings.
        await notifiedContest.RunInterleavedAsync(Pairs([.. postgres, await Elector.BareLockAsync(run.Servers)]));
        await new Contest(run, TimeSpan.FromSeconds(50)) { WarmUpRounds = WarmUp, Period = TimeSpan.FromSeconds(1) }
            .RunInterleavedAsync(Pairs(redis));
        await new Contest(run, TimeSpan.FromSeconds(15)) { WarmUpRounds = WarmUp }
            .RunInterleavedAsync(Pairs(etcd, Elector.OnQuorum(run.Servers), Elector.OnFiles(run.Servers)));
        await CreateSlowContest(TimeSpan.FromSeconds(55))
            .RunInterleavedAsync(Pairs(await Elector.ForJobsAsync(run.Servers)));
        await CreateSlowContest(TimeSpan.FromSeconds(130))
            .RunInterleavedAsync(Pairs(await Elector.OnKubernetesAsync(run)));

        Contest CreateSlowContest(TimeSpan timeLimit) => new(run, timeLimit)
        {
            WarmUpRounds = 1,
            SettlingTime = TimeSpan.FromSeconds(1),
            Period = TimeSpan.FromSeconds(2),
        };
    }

    private static IEnumerable<Pair> Pairs(params Elector[] electors) =>
        electors.Select(e => new Pair(e, Names.Resigned));
}
