namespace AspireElection.Migrations;

/// <summary>The errors for a versioned step about which an operator must decide.</summary>
internal static class StepRefusals
{
    private const string AfterLostLease =
        "has returned after its node had lost the migration lease, so it may or may not have finished.";

    public static InvalidOperationException RestoredDump(
        string election, VersionedStep step, StepTables? tables) => new(
        $"The migration step {step} has succeeded, but its database has tables and no record of it, as after " +
        $"restoring an older dump. {DescribeDecision(election, step, tables)}");

    /// <param name="election">The name of the main election.</param>
    /// <param name="step">The step.</param>
    /// <param name="tables">The step's tables.</param>
    /// <param name="refusal">Why the step's own table cannot be created, or null.</param>
    public static InvalidOperationException SharedRow(
        string election, VersionedStep step, StepTables? tables, string? refusal) => new(
        $"The migration step {step} is recorded in {tables?.Shared?.Table}, but neither in the store nor in its own " +
        "schema, so that row may be another deployment's. " +
        (refusal is null
            ? DescribeDecision(election, step, tables)
            : $"Permit the step's user to create {tables?.Own.Table}. The database responded: {refusal}"));

    public static InvalidOperationException LostLease(string election, VersionedStep step, StepTables? tables) =>
        new($"The migration step {step} {AfterLostLease} {DescribeDecision(election, step, tables)}");

    public static InvalidOperationException LostLeaseWithoutTable(VersionedStep step) => new(
        $"The migration step {step} {AfterLostLease} If its changes are complete, remove the step. Otherwise, " +
        "change its version, which runs it again.");

    private static string DescribeDecision(string election, VersionedStep step, StepTables? tables) =>
        "If the database has the step's changes, execute this statement in it. If it lacks them, replace '1 FROM' " +
        $"with '0 FROM' first. {StepTable.DescribeInsert(tables?.Own.Table ?? StepTable.Name, election, step)}";
}
