using System.Diagnostics;
using System.Globalization;

namespace AspireElection.Tests.Mutants;

/// <summary>
/// Tries mistakes in simulated histories, says what caught each, and fails for those that nothing did.
/// </summary>
internal static class MistakeHunt
{
    /// <param name="output">Told of each mistake.</param>
    /// <param name="mistakes">All have to be caught.</param>
    /// <param name="search">What fails in the world of a mistake: <c>checker|seed|message</c>, or null.</param>
    public static void Catch(
        ITestOutputHelper output, IReadOnlyList<Mistake> mistakes, Func<MistakenWorld, Mistake, string?> search)
    {
        // The library compiled in the same way as it is: who fails without a mistake was not caught for one.
        var (control, longest) = Try(Mistake.None, search);
        Assert.True(control is null, $"without a mistake: {control}");
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"none | - | - | {longest:0.0} s"));
        var rows = new (string? Found, double Seconds)[mistakes.Count];
        Parallel.For(0, mistakes.Count, new ParallelOptions { MaxDegreeOfParallelism = 2 }, i =>
            rows[i] = Try(mistakes[i], search));
        output.WriteLine("mistake | caught by | seed | seconds | what it says");
        for (var i = 0; i < rows.Length; i++)
        {
            var parts = rows[i].Found?.Split('|', 3) ?? ["nothing", "-", string.Empty];
            output.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{mistakes[i].Name} | {parts[0]} | {parts[1]} | {rows[i].Seconds:0.0} | {parts[2]}"));
        }

        Assert.Empty(mistakes.Where((_, i) => rows[i].Found is null).Select(m => m.Name));
    }

    private static (string? Found, double Seconds) Try(Mistake mistake, Func<MistakenWorld, Mistake, string?> search)
    {
        var watch = Stopwatch.StartNew();
        using var world = new MistakenWorld(mistake);
        return (search(world, mistake), watch.Elapsed.TotalSeconds);
    }
}
