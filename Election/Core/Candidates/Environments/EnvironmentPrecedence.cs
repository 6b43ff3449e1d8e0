namespace AspireElection;

/// <summary>A term of an election, and its leader's name if that was recorded.</summary>
internal sealed record NamedTerm(long Token, DeploymentName? Name);

/// <summary>
/// Decides which of two live environments keeps an election. It orders all environments by the election's terms alone,
/// so that every node reaches the same result.
/// </summary>
internal static class EnvironmentPrecedence
{
    public static bool Precedes(DeploymentName first, DeploymentName second, IReadOnlyList<NamedTerm> terms)
    {
        if (first.IsProduction || second.IsProduction)
            return first.IsProduction == BelongsToProduction(terms);

        var order = FindOldestTerm(first, terms).CompareTo(FindOldestTerm(second, terms));
        if (order != 0)
            return order < 0;

        // Neither has led yet.
        return StringComparer.OrdinalIgnoreCase.Compare(first.Environment, second.Environment) < 0;
    }

    /// <summary>Production yields only on evidence, and it may have led in a term that has no name.</summary>
    private static bool BelongsToProduction(IReadOnlyList<NamedTerm> terms) =>
        terms.Count == 0 || terms.Any(term => term.Name is null or { IsProduction: true });

    /// <summary>Another application's name for its environment may mean something else.</summary>
    private static long FindOldestTerm(DeploymentName name, IReadOnlyList<NamedTerm> terms) => terms
        .Where(term => term.Name?.Application == name.Application && term.Name.IsIn(name.Environment))
        .Select(term => term.Token)
        .DefaultIfEmpty(long.MaxValue)
        .Min();
}
