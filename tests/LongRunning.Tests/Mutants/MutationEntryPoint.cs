using AspireElection.Tests.Histories;
using AspireElection.Tests.Hosting.Histories;
using AspireElection.Tests.Jobs.Histories.Accounts;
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
    /// <param name="storeKind">The name of a <see cref="StoreKind"/>, or empty to rotate through all of them.</param>
    /// <param name="mutant">The name of a <see cref="WorldMutant"/> to enable, or empty for none.</param>
    /// <returns><c>checker|seed|message</c>, or null if no invariant was violated.</returns>
    public static string? FirstFailure(ulong firstSeed, int count, string storeKind, string mutant)
    {
        var worldMutant = mutant.Length == 0 ? WorldMutant.None : Enum.Parse<WorldMutant>(mutant);
        for (var i = 0; i < count; i++)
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
    public static string? FirstMigrationFailure(ulong count) =>
        ListFailures(count, seed => MigrationHistory.Run(seed)).FirstOrDefault();

    /// <summary>Returns the first failure in the histories of hosts as <c>checker|seed|message</c>.</summary>
    /// <param name="count">The maximum number of histories.</param>
    /// <param name="promise">The one of <see cref="HostPromises"/> that must fail, or empty for any.</param>
    public static string? FirstHostFailure(ulong count, string promise) =>
        ListFailures(count, seed => HostHistory.Run(seed))
            .FirstOrDefault(failure => failure.StartsWith(promise, StringComparison.Ordinal));

    /// <summary>Returns the first failure of an audit as <c>rule|seed|message</c>.</summary>
    /// <param name="first">The first seed.</param>
    /// <param name="count">The maximum number of histories.</param>
    /// <param name="rule">The rule of the auditor that must be the first to fail, or empty for any.</param>
    public static string? FirstAuditFailure(ulong first, ulong count, string rule) =>
        ListFailures(count, AccountHistory.Run, first)
            .FirstOrDefault(failure => failure.StartsWith(rule, StringComparison.Ordinal));

    /// <summary>Runs one simulated history and returns its full failure report, or null if it passed.</summary>
    public static string? DescribeFailure(ulong seed, string storeKind, string mutant) =>
        Exploration.Run(seed, Enum.Parse<StoreKind>(storeKind), Enum.Parse<WorldMutant>(mutant))?.Text();

    private static IEnumerable<string> ListFailures(ulong count, Action<ulong> run, ulong first = 0)
    {
        for (var seed = first; seed < first + count; seed++)
        {
            if (TryRun(run, seed) is { } failure)
                yield return failure;
        }
    }

    private static string? TryRun(Action<ulong> run, ulong seed)
    {
        try
        {
            run(seed);
            return null;
        }
        catch (FailException failure)
        {
            var parts = failure.Message.Split(Environment.NewLine)[0].Split(": ", 2);
            return $"{parts[0]}|{seed}|{parts[1]}";
        }
    }
}
