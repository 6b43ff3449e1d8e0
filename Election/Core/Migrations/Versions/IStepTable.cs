namespace AspireElection.Migrations;

/// <summary>The record of an election's versioned steps in the database that they change.</summary>
internal interface IStepTable
{
    /// <summary>Returns null if the database can have no rows.</summary>
    Task<StepTables?> ReadAsync(CancellationToken cancellationToken);

    /// <summary>Returns where the database has tables of the application. A missing database has none.</summary>
    Task<ApplicationTables> FindTablesAsync(CancellationToken cancellationToken);

    /// <summary>Whether the step's service is a context whose history lists a migration.</summary>
    Task<bool> HasAppliedMigrationsAsync(CancellationToken cancellationToken);

    /// <summary>Creates the table if it is missing, and appends a row if there is one.</summary>
    /// <returns>Why the database has refused that, or null. An outage or a missing database throws.</returns>
    /// <remarks>A missing schema is created for a doubt or without a row, and otherwise throws too.</remarks>
    Task<string?> TryAddAsync(StepRow? row, CancellationToken cancellationToken);
}

/// <summary>The values of the column <c>succeeded</c>.</summary>
internal enum StepOutcome
{
    /// <summary>The step must run, even if the store shows its success.</summary>
    Owed = 0,
    Succeeded = 1,

    /// <summary>The step has returned after its lease was lost, so it may or may not have finished.</summary>
    InDoubt = 2,
}

/// <summary>Where a database has tables other than this library's and EF Core's.</summary>
internal enum ApplicationTables
{
    None,
    OnlyInOtherSchemas,
    InStepSchema,
}

internal sealed record StepRow(VersionedStep Step, StepOutcome Outcome);

/// <summary>The rows that may concern the steps of one service.</summary>
/// <param name="Own">The table in the steps' schema, which may not exist yet.</param>
/// <param name="Shared">
/// The table to which an unqualified name leads otherwise, or null. Its rows may be another deployment's.
/// </param>
internal sealed record StepTables(StepRows Own, StepRows? Shared = null);

/// <param name="Table">The name of the table, as in a statement.</param>
/// <param name="All">The election's rows, in the order of their insertion.</param>
internal sealed record StepRows(string Table, IReadOnlyList<StepRow> All)
{
    /// <summary>Returns the outcome that counts among the rows of a step, or null if it has none.</summary>
    public StepOutcome? OutcomeOf(Func<VersionedStep, bool> isStep)
    {
        StepOutcome? outcome = null;
        foreach (var row in All.Where(row => isStep(row.Step)))
        {
            // A frozen node can add its doubt after its successor has finished the step.
            if (row.Outcome != StepOutcome.InDoubt || outcome != StepOutcome.Succeeded)
                outcome = row.Outcome;
        }

        return outcome;
    }
}
