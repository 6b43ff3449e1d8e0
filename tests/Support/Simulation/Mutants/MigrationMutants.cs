namespace AspireElection.Tests.Mutants;

/// <summary>Defects of the migrator, which the histories of migrations must detect.</summary>
internal static class MigrationMutants
{
    public static IReadOnlyList<Mutant> All { get; } =
    [
        new("any build's success counts", "a new build works on the old schema",
            In("Migrator.Loop", "record.Job.Versions.Contains(Version)", "record.Job.Versions.Count > 0")),
        new("a migration lease for each node", "two nodes migrate concurrently",
            In("Running/MigrationLease", "name, context.Store,", "name + node.Id.NodeId, context.Store,")),
        new("an earlier run is shared", "a replica becomes ready on a replaced database",
            In("Migrator.Loop", "record.IsComplete ? record.LastTerm : long.MaxValue", "0")),
        new("a failing leader keeps its term", "the old build's work never resumes",
            In("LeaderMigrations", "if (hasFailed &&", "if (false &&")),
        new("no retry", "a wait never returns after a transient failure",
            In("Migrator.Loop", "Retry.GetDelay(++_failures)", "TimeSpan.FromDays(1)")),
        new("standby is ignored", "a build that is not live changes the schema",
            In("Migrator", "Node.IsPassive", "Node.IsObserver")),
        new("a request joins the run in progress", "the wait after Run again returns too early",
            In("Migrator.Loop", "Close(_attemptedRequest);", "Close(_request);")),
        new("a canceled step that returns is recorded", "the schema stays half applied",
            In("Running/StepSequence", "if (mayBeUnfinished)", "if (false)")),
        new("a request repeats all steps", "a step that is not idempotent is applied twice",
            In("Running/StepSequence", "HasSucceededAsync(step))", "HasSucceededAsync(step) && request is null)")),
        new("a doubt is not recorded", "a step that has finished without its lease is applied twice",
            In("Running/StepSequence", "await versions.OnDoubtAsync(step);", "await Task.CompletedTask;")),
        new("the store decides about a marked step", "a step is skipped in a new database",
            In("Versions/StepRules", "_ => StepVerdict.Unclear", "_ => StepVerdict.Done")),
        new("the database's row does not count", "a step that is not idempotent is applied twice",
            In("Versions/StepRules", "Succeeded) => StepVerdict.Done", "Succeeded) => StepVerdict.Pending"),
            In("Versions/VersionedRun", "if (found == StepInDatabase.Succeeded)", "if (false)")),
    ];

    private static Edit In(string type, string original, string replacement) =>
        new($"Core/Migrations/{type}.cs", original, replacement);
}
