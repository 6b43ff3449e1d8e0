namespace AspireElection.Migrations;

/// <summary>The record of an election's versioned steps in the database that they change.</summary>
internal interface IStepTable
{
    /// <summary>Returns the rows in the order of their insertion, or null if the database can have none.</summary>
    Task<IReadOnlyList<StepRow>?> ReadAsync(CancellationToken cancellationToken);

    /// <summary>Whether the database is missing, or has none of the application's tables.</summary>
    Task<bool> IsDatabaseEmptyAsync(CancellationToken cancellationToken);

    /// <summary>Creates the table if it is missing, and appends a row if there is one.</summary>
    /// <returns>Why the database has refused that, or null. An outage or a missing database throws.</returns>
    Task<string?> TryAddAsync(StepRow? row, CancellationToken cancellationToken);
}

/// <param name="Step">The step.</param>
/// <param name="HasSucceeded">False if the step must run although the store shows its success.</param>
internal sealed record StepRow(VersionedStep Step, bool HasSucceeded);
