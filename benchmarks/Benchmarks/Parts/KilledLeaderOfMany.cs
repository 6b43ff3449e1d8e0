using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Benchmarks.Rounds;

namespace AspireElection.Benchmarks.Parts;

/// <summary>
/// Kills a process that leads 2,000 elections on PostgreSQL, and measures the time until another leads them all.
/// </summary>
internal sealed class KilledLeaderOfMany : IPart
{
    public string Name => "killed-leader-of-many";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(65);

    public async Task MeasureAsync(Run run)
    {
        var own = (await Elector.OnPostgresAsync(run.Servers))[0] with { Kind = "connected" };
        Elector[] both = [own, await Elector.BareLockAsync(run.Servers)];
        // Settle for longer than one retry period, within which each new follower announces its role.
        await new Contest(run, TimeSpan.FromSeconds(50)) { SettlingTime = TimeSpan.FromSeconds(3) }
            .RunInterleavedAsync(
                both.Select(e => new Pair(e with { ElectionCount = 2_000 }, Names.KilledWithManyElections)));
    }
}
