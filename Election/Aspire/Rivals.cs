namespace AspireElection.Resources;

/// <summary>Two projects that campaign in one election, although their work differs.</summary>
/// <param name="One">The name of the first project.</param>
/// <param name="Other">The name of the second project.</param>
/// <param name="Difference">A clause that says how their work differs.</param>
internal sealed record Rivals(string One, string Other, string Difference)
{
    private const string Migrations = "migrations";
    private const int MaxNames = 3;

    /// <summary>Returns null if the replicas have the same work, or if one has yet to report its work.</summary>
    public static Rivals? Compare(ReplicaReport one, ReplicaReport other) =>
        IsStarting(one) || IsStarting(other) || FindDifference(one, other) is not { } difference
            ? null
            : new(one.Project.Name, other.Project.Name, difference);

    private static bool IsStarting(ReplicaReport replica) =>
        replica.Work is { OwnWork: null, PendingMigrations: not null };

    private static string? FindDifference(ReplicaReport one, ReplicaReport other)
    {
        var isSameApplication = PathOf(one) is { } path && path == PathOf(other);
        if (one.Work?.OwnWork is not { } first || other.Work?.OwnWork is not { } second)
            return isSameApplication ? null : "their packages are too old to compare their work";

        if ((DescribeExtra(one, first.Except(second)) ?? DescribeExtra(other, second.Except(first))) is { } extra)
            return extra;

        // Work that only checks IsLeader has no name, and every project's migrations have the same one.
        var hasNamedWork = first.Any(name => name != Migrations);
        return hasNamedWork || isSameApplication ? null : "they have no job or service in common";
    }

    private static string? DescribeExtra(ReplicaReport replica, IEnumerable<string> work)
    {
        var names = string.Join(", ", work.Take(MaxNames));
        return names.Length == 0 ? null : $"only '{replica.Project.Name}' has {names}";
    }

    private static string? PathOf(ReplicaReport replica) =>
        replica.Project.Annotations.OfType<IProjectMetadata>().LastOrDefault()?.ProjectPath;
}
