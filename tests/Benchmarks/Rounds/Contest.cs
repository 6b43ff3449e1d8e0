using System.Diagnostics;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Rounds;

/// <summary>Measures several pairs in the same minutes and in the same way, so that the noise of the machine hits all of them.</summary>
/// <param name="run">The run.</param>
/// <param name="limit">No round begins later than this after the first: a slow machine makes fewer rounds.</param>
internal sealed class Contest(Run run, TimeSpan limit)
{
    /// <summary>What the turn before left to do is done by then.</summary>
    private static readonly TimeSpan s_turn = TimeSpan.FromMilliseconds(100);

    /// <summary>See <see cref="Pair.PrepareAsync"/>.</summary>
    public int WarmUp { get; init; }

    /// <summary>The least time between preparing and a round: a new process goes on compiling for a while.</summary>
    public TimeSpan Settling { get; init; }

    /// <summary>Over which the beginnings of rounds are spread: whoever looks or renews once in that time is met at every moment of it.</summary>
    public TimeSpan Period { get; init; }

    /// <summary>For what takes milliseconds. Each in turn is the first.</summary>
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

    /// <summary>For what takes seconds of waiting. Each begins its next round when it can.</summary>
    public Task TogetherAsync(IEnumerable<Pair> pairs) => Task.WhenAll(pairs.Select(pair => ByTurnsAsync(pair)));

    private async Task RoundsAsync(Pair[] all)
    {
        var time = new Stopwatch();
        for (var round = 0; round < run.Rounds && time.Elapsed < limit && !Array.TrueForAll(all, p => p.GivesUp); round++)
        {
            await Task.WhenAll(all.Select(p => p.PrepareAsync(WarmUp)));
            time.Start();
            // Steps of the golden ratio cover the period evenly after any number of rounds; chance would need many more.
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
