using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Benchmarks.Rounds;

namespace AspireElection.Benchmarks.Parts;

/// <summary>
/// Kills the leader's process in the setups where at least one of the compared libraries must wait for a lease to
/// expire.
/// </summary>
internal sealed class UnresponsiveLeaders : IPart
{
    public string Name => "silent-leaders";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(185);

    public async Task MeasureAsync(Run run)
    {
        Elector[] all =
        [
            .. await Elector.OnRedisAsync(run.Servers),
            (await Elector.OnPostgresAsync(run.Servers))[0],
            .. await Elector.OnKubernetesAsync(run),
            await Elector.OnEtcdAsync(run.Servers), Elector.OnQuorum(run.Servers),
        ];
        await new Contest(run, TimeSpan.FromSeconds(160))
        {
            SettlingTime = TimeSpan.FromSeconds(1),
            Period = Elector.LeaseDuration,
        }
            .RunConcurrentlyAsync(all.Select(elector => new Pair(elector, Names.Killed)));
    }
}
