using System.Diagnostics;
using AspireElection.Benchmarks.Report;
using AspireElection.Stores.InProcess;
using AspireElection.Timing;

namespace AspireElection.Benchmarks.Parts;

/// <summary>
/// Measures the cost of reading <c>IsLeader</c>, compared with the clock read that any correct implementation needs.
/// </summary>
internal sealed class IsLeaderCost : IPart
{
    private const string ClockRead = "a bare read of the clock";
    private const int Iterations = 2_000_000;
    private const int Rounds = 15;

    public string Name => "is-leader";

    public bool IsQuick => true;

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(3);

    public async Task MeasureAsync(Run run)
    {
        var clock = BootClock.Instance;
        await using var store = new InProcessStore(clock);
        // A long lease duration keeps the candidate idle during the measurement.
        await using var candidate = new Candidate(
            "bench", store, new ElectionOptions { NodeId = "node-1", LeaseDuration = TimeSpan.FromMinutes(10) });
        await candidate.UntilLeadingAsync();
        var (isLeaderTimes, clockReadTimes) = (new List<double>(), new List<double>());
        for (var round = -Rounds; round < Rounds; round++)
        {
            var (isLeaderTime, clockReadTime) =
                (MeasureNanoseconds(() => candidate.IsLeader ? 1 : 0), MeasureNanoseconds(() => clock.GetTimestamp()));
            // Negative rounds are warm-up rounds, during which tiered compilation optimizes the hot code.
            if (round < 0)
                continue;
            isLeaderTimes.Add(isLeaderTime);
            clockReadTimes.Add(clockReadTime);
        }

        run.Add(new Figure(ClockRead, "ns", clockReadTimes));
        run.Add(new Figure(Names.IsLeader, "ns", isLeaderTimes) { Peer = ClockRead });
    }

    private static double MeasureNanoseconds(Func<long> operation)
    {
        var (from, sum) = (Stopwatch.GetTimestamp(), 0L);
        for (var i = 0; i < Iterations; i++)
            sum += operation();
        GC.KeepAlive(sum);
        return Stopwatch.GetElapsedTime(from).TotalNanoseconds / Iterations;
    }
}
