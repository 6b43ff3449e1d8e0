using AspireElection.Tests.Histories;
using AspireElection.Tests.Migrations.Histories;
using Xunit.Sdk;

namespace AspireElection.Tests.Mutants;

/// <summary>
/// The entry point for mutation tests, which load this assembly against a mutated build of the library. It uses only
/// primitive types, so that it can be called across load contexts.
/// </summary>
internal static class MutationEntryPoint
{
    /// <summary>Runs simulated histories sequentially on the calling thread until one fails.</summary>
    /// <param name="firstSeed">The seed of the first history. Later histories use consecutive seeds.</param>
    /// <param name="count">The maximum number of histories.</param>
    /// <param name="secondsLimit">The time limit, in seconds.</param>
    /// <param name="storeKind">The name of a <see cref="StoreKind"/>, or empty to rotate through all of them.</param>
    /// <param name="mutant">The name of a <see cref="WorldMutant"/> to enable, or empty for none.</param>
    /// <returns><c>checker|seed|message</c>, or null if no invariant was violated.</returns>
    public static string? FirstFailure(ulong firstSeed, int count, double secondsLimit, string storeKind, string mutant)
    {
        var worldMutant = mutant.Length == 0 ? WorldMutant.None : Enum.Parse<WorldMutant>(mutant);
        var stopwatch = System.Diagnostics.Stopwatch.StartNew();
        for (var i = 0; i < count && stopwatch.Elapsed.TotalSeconds < secondsLimit; i++)
        {
            var seed = firstSeed + (ulong)i;
            if (Exploration.Run(
                seed,
                storeKind.Length == 0 ? Exploration.KindOf(seed) : Enum.Parse<StoreKind>(storeKind),
                worldMutant) is { } failure)
                return $"{failure.Checker}|{seed}|{failure.Message.ReplaceLineEndings(" ")}";
        }

        return null;
    }

    /// <summary>Returns the first failure in the histories of migrations as <c>checker|seed|message</c>.</summary>
    public static string? FirstMigrationFailure(ulong count)
    {
        for (var seed = 0ul; seed < count; seed++)
        {
            try
            {
                MigrationHistory.Run(seed);
            }
            catch (FailException failure)
            {
                var parts = failure.Message.Split(Environment.NewLine)[0].Split(": ", 2);
                return $"{parts[0]}|{seed}|{parts[1]}";
            }
        }

        return null;
    }

    /// <summary>Runs one simulated history and returns its full failure report, or null if it passed.</summary>
    public static string? DescribeFailure(ulong seed, string storeKind, string mutant) =>
        Exploration.Run(seed, Enum.Parse<StoreKind>(storeKind), Enum.Parse<WorldMutant>(mutant))?.Text();
}
