using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Benchmarks.Rounds;

namespace AspireElection.Benchmarks.Parts;

/// <summary>A process that leads 2,000 elections on PostgreSQL is killed, and another one leads them all.</summary>
internal sealed class KilledLeaderOfMany : IPart
{
    public string Name => "killed-leader-of-many";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(65);

    public async Task MeasureAsync(Run run)
    {
        Elector[] both = [(await Elector.OnPostgresAsync(run.Servers))[0], await Elector.BareLockAsync(run.Servers)];
        // Over a retry period, within which each new follower says what it is.
        await new Contest(run, TimeSpan.FromSeconds(50)) { Settling = TimeSpan.FromSeconds(3) }
            .ByTurnsAsync(both.Select(e => new Pair(e with { Seats = 2_000 }, Names.KilledOfMany)));
    }
}
