using System.Diagnostics;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Rounds;

/// <summary>
/// Measures several leader-follower process pairs, one per library and scenario, in the same time window and in the
/// same way, so that machine noise affects all of them.
/// </summary>
/// <param name="run">The benchmark run that collects the figures.</param>
/// <param name="timeLimit">
/// How long after the first benchmark round starts new rounds may still start. A slow machine runs fewer rounds.
/// </param>
internal sealed class Contest(Run run, TimeSpan timeLimit)
{
    /// <summary>
    /// The pause before each measurement, which lets the previously measured processes finish their remaining work.
    /// </summary>
    private static readonly TimeSpan s_measurementPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The number of warm-up rounds. See <see cref="Pair.PrepareAsync"/>.</summary>
    public int WarmUpRounds { get; init; }

    /// <summary>
    /// The minimum time between preparing the processes and measuring a round. JIT compilation continues for a while in
    /// a new process.
    /// </summary>
    public TimeSpan SettlingTime { get; init; }

    /// <summary>
    /// The period over which the start times of rounds are spread, so that a contender that polls or renews once per
    /// period is sampled at every phase.
    /// </summary>
    public TimeSpan Period { get; init; }

    /// <summary>
    /// Measures the leader-follower pairs one after another, rotating their order each round. Use it for millisecond
    /// timings.
    /// </summary>
    public async Task RunInterleavedAsync(params IEnumerable<Pair> pairs)
    {
        var all = pairs.ToArray();
        try
        {
            await RunRoundsAsync(all);
        }
        finally
        {
            foreach (var pair in all)
            {
                await pair.DisposeAsync();
                run.Add(pair.Figure);
                if (pair.LastError is { } error)
                    run.ReportWarning($"{pair.Figure.Name}: a round failed: {error}");
            }
        }
    }

    /// <summary>
    /// Measures the leader-follower pairs concurrently, each at its own pace. Use it for timings that consist of
    /// seconds of waiting.
    /// </summary>
    public Task RunConcurrentlyAsync(IEnumerable<Pair> pairs) =>
        Task.WhenAll(pairs.Select(pair => RunInterleavedAsync(pair)));

    private async Task RunRoundsAsync(Pair[] all)
    {
        var time = new Stopwatch();
        for (var round = 0;
            round < run.Rounds && time.Elapsed < timeLimit && !Array.TrueForAll(all, p => p.HasGivenUp);
            round++)
        {
            await Task.WhenAll(all.Select(p => p.PrepareAsync(WarmUpRounds)));
            time.Start();
            // Golden-ratio start offsets cover the contender's polling or renewal period evenly after any number of
            // rounds. Random offsets would need many more rounds.
            await Task.Delay(SettlingTime + Period * ((0.5 + round * 0.618034) % 1), run.Stop);
            for (var offset = 0; offset < all.Length; offset++)
            {
                await Task.Delay(s_measurementPause, run.Stop);
                await all[(round + offset) % all.Length].MeasureAsync();
            }

            Progress.Show($"round {round + 1}");
        }
    }
}
