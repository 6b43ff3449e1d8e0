using System.Diagnostics;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Rounds;

/// <summary>
/// Measures several pairs in the same time window and in the same way, so that machine noise affects all of them.
/// </summary>
/// <param name="run">The run.</param>
/// <param name="timeLimit">
/// The time after the first round at which no new round starts. A slow machine runs fewer rounds.
/// </param>
internal sealed class Contest(Run run, TimeSpan timeLimit)
{
    /// <summary>The pause before each measurement, which lets the previous pair finish its remaining work.</summary>
    private static readonly TimeSpan s_measurementPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The number of warm-up rounds. See <see cref="Pair.PrepareAsync"/>.</summary>
    public int WarmUpRounds { get; init; }

    /// <summary>
    /// The minimum time between preparation and a round. JIT compilation continues for a while in a new process.
    /// </summary>
    public TimeSpan SettlingTime { get; init; }

    /// <summary>
    /// The period over which the start times of rounds are spread, so that a contender that polls or renews once per
    /// period is sampled at every phase.
    /// </summary>
    public TimeSpan Period { get; init; }

    /// <summary>
    /// Measures the pairs one after another, rotating their order each round. Use it for millisecond timings.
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
    /// Measures the pairs concurrently, each at its own pace. Use it for timings that are seconds of waiting.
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
            // Golden-ratio steps cover the period evenly after any number of rounds. Random offsets would need many
            // more rounds.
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
