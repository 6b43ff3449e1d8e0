using System.Diagnostics;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Mutants;

/// <summary>Runs mutants sequentially, logs which test detected each one, and fails if any mutant survives.</summary>
internal sealed class StoreMutantRunner(ITestOutputHelper output)
{
    /// <summary>
    /// On a busy machine, a test can miss a mutant because the server takes longer than the test waits.
    /// </summary>
    private const int MaxAttempts = 3;

    public async Task RunAsync(RealServer server, IReadOnlyList<StoreMutant> mutants)
    {
        Assert.Empty(LibraryCompiler.FindStale(mutants.Select(m => m.Mutant)));
        await server.StartAsync();
        // A test that also fails on the unmodified library proves nothing about a mutant.
        var allTests = mutants.SelectMany(m => m.Tests).Distinct().ToArray();
        Assert.Null(await FindFailingTestAsync(server, new StoreMutant(Mutant.None, allTests)));
        var survivors = new List<string>();
        foreach (var mutant in mutants)
        {
            if (await FindFailingTestAsync(server, mutant) is null)
                survivors.Add(mutant.Mutant.Name);
        }

        Assert.Empty(survivors);
    }

    /// <summary>Returns the first test that fails with the mutant, or null if all of its tests pass.</summary>
    private async Task<DetectingTest?> FindFailingTestAsync(RealServer server, StoreMutant mutant)
    {
        var stopwatch = Stopwatch.StartNew();
        var context = new MutantLoadContext(mutant.Mutant);
        var runner = new DetectingTestRunner(context, [server]);
        var attempts = mutant.Mutant == Mutant.None ? 1 : MaxAttempts;
        foreach (var test in Enumerable.Repeat(mutant.Tests, attempts).SelectMany(t => t))
        {
            if (await runner.RunAsync(test) is not { } failure)
                continue;
            output.WriteLine(
                $"{mutant.Mutant.Name} | {test.Class.Name}.{test.Method} | " +
                $"{stopwatch.Elapsed.TotalSeconds:0.0} s | {failure}");
            return test;
        }

        output.WriteLine($"{mutant.Mutant.Name} | no test failed | {stopwatch.Elapsed.TotalSeconds:0.0} s");
        return null;
    }
}
