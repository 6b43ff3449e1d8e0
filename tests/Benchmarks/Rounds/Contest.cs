using System.Diagnostics;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Rounds;

/// <summary>
/// Measures several pairs in the same time window and in the same way, so that machine noise affects all of them.
/// </summary>
/// <param name="run">The run.</param>
/// <param name="limit">
/// The time after the first round at which no new round starts. A slow machine runs fewer rounds.
/// </param>
internal sealed class Contest(Run run, TimeSpan limit)
{
    /// <summary>The pause before each measurement, which lets the previous pair finish its remaining work.</summary>
    private static readonly TimeSpan s_turn = TimeSpan.FromMilliseconds(100);

    /// <summary>The number of warm-up rounds. See <see cref="Pair.PrepareAsync"/>.</summary>
    public int WarmUp { get; init; }

    /// <summary>
    /// The minimum time between preparation and a round. JIT compilation continues for a while in a new process.
    /// </summary>
    public TimeSpan Settling { get; init; }

    /// <summary>
    /// The period over which the start times of rounds are spread, so that a contender that polls or renews once per
    /// period is sampled at every phase.
    /// </summary>
    public TimeSpan Period { get; init; }

    /// <summary>
    /// Measures the pairs one after another, rotating their order each round. Use it for millisecond timings.
    /// </summary>
    public async Task ByTurnsAsync(params IEnumerable<Pair> pairs)
    {
        var all = pairs.ToArray();
        try
        {
            await RoundsAsync(all);
        }
        finally
        {
            foreach (var pair in all)
            {
                await pair.DisposeAsync();
                run.Add(pair.Figure);
                if (pair.Trouble is { } trouble)
                    run.Tell($"{pair.Figure.Name}: a round failed: {trouble}");
            }
        }
    }

    /// <summary>
    /// Measures the pairs concurrently, each at its own pace. Use it for timings that are seconds of waiting.
    /// </summary>
    public Task TogetherAsync(IEnumerable<Pair> pairs) => Task.WhenAll(pairs.Select(pair => ByTurnsAsync(pair)));

    private async Task RoundsAsync(Pair[] all)
    {
        var time = new Stopwatch();
        for (var round = 0; round < run.Rounds && time.Elapsed < limit && !Array.TrueForAll(all, p => p.GivesUp); round++)
        {
            await Task.WhenAll(all.Select(p => p.PrepareAsync(WarmUp)));
            time.Start();
            // Golden-ratio steps cover the period evenly after any number of rounds. Random offsets would need many
            // more rounds.
            await Task.Delay(Settling + Period * ((0.5 + round * 0.618034) % 1), run.Stop);
            for (var turn = 0; turn < all.Length; turn++)
            {
                await Task.Delay(s_turn, run.Stop);
                await all[(round + turn) % all.Length].MeasureAsync();
            }

            Progress.Show($"round {round + 1}");
        }
    }
}
