using System.Diagnostics;
using System.Globalization;

namespace AspireElection.Tests.Mutants;

/// <summary>Runs mutants in simulated histories and reports which checker detected each one.</summary>
internal static class MutantRunner
{
    /// <summary>Fails if any mutant survives, or if the unchanged library fails.</summary>
    /// <param name="output">Receives one row per mutant.</param>
    /// <param name="mutants">The mutants that must be detected.</param>
    /// <param name="search">Returns a mutant's first failure as <c>checker|seed|message</c>, or null.</param>
    public static void AssertAllDetected(
        ITestOutputHelper output, IReadOnlyList<Mutant> mutants, Func<MutantLoadContext, Mutant, string?> search)
    {
        // A failure proves nothing about a mutant if the unchanged library, compiled the same way, also fails.
        var (control, controlSeconds) = Run(Mutant.None, search);
        Assert.True(control is null, $"The unchanged library failed: {control}");
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"none | - | - | {controlSeconds:0.0} s"));
        var rows = new (string? Failure, double Seconds)[mutants.Count];
        output.WriteLine("mutant | detected by | seed | seconds | message");
        Parallel.For(0, mutants.Count, new ParallelOptions { MaxDegreeOfParallelism = 2 }, i =>
        {
            rows[i] = Run(mutants[i], search);
            var parts = rows[i].Failure?.Split('|', 3) ?? ["nothing", "-", string.Empty];
            output.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{mutants[i].Name} | {parts[0]} | {parts[1]} | {rows[i].Seconds:0.0} | {parts[2]}"));
        });

        Assert.Empty(mutants.Where((_, i) => rows[i].Failure is null).Select(m => m.Name));
    }

    private static (string? Failure, double Seconds) Run(Mutant mutant, Func<MutantLoadContext, Mutant, string?> search)
    {
        var stopwatch = Stopwatch.StartNew();
        var context = new MutantLoadContext(mutant);
        return (search(context, mutant), stopwatch.Elapsed.TotalSeconds);
    }
}
