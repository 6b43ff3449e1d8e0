using System.Diagnostics;
using AspireElection.Benchmarks.Report;
using AspireElection.Stores.InProcess;
using AspireElection.Timing;

namespace AspireElection.Benchmarks.Parts;

/// <summary>What a program pays for asking whether it leads, beside the bare read of the clock that any true answer needs.</summary>
internal sealed class AskingCosts : IPart
{
    private const string ClockRead = "a bare read of the clock";
    private const int Times = 2_000_000;
    private const int Rounds = 15;

    public string Name => "is-leader";

    public bool IsQuick => true;

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(3);

    public async Task MeasureAsync(Run run)
    {
        var clock = BootClock.Instance;
        await using var store = new InProcessStore(clock);
        // Over a lease of minutes it has nothing else to do meanwhile.
        await using var candidate = new Candidate("bench", store, new ElectionOptions { NodeId = "node-1", LeaseDuration = TimeSpan.FromMinutes(10) });
        await candidate.UntilLeadingAsync();
        var (asked, read) = (new List<double>(), new List<double>());
        for (var round = -Rounds; round < Rounds; round++)
        {
            var (one, other) = (Nanoseconds(() => candidate.IsLeader ? 1 : 0), Nanoseconds(() => clock.GetTimestamp()));
            // Before that it was compiled anew, for what is called often.
            if (round < 0)
                continue;
            asked.Add(one);
            read.Add(other);
        }

        run.Add(new Figure(ClockRead, "ns", read));
        run.Add(new Figure(Names.IsLeader, "ns", asked) { Peer = ClockRead });
    }

    private static double Nanoseconds(Func<long> ask)
    {
        var (from, sum) = (Stopwatch.GetTimestamp(), 0L);
        for (var i = 0; i < Times; i++)
            sum += ask();
        GC.KeepAlive(sum);
        return Stopwatch.GetElapsedTime(from).TotalNanoseconds / Times;
    }
}
