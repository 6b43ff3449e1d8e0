using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>The migration step that one call of <c>AddMigrations</c> or <c>AddSqlMigrations</c> adds.</summary>
internal interface IMigrationStep
{
    /// <summary>What the step migrates, for the name of its span.</summary>
    string Name { get; }

    /// <summary>Identifies the migrations that this build would apply.</summary>
    string Version { get; }

    /// <summary>
    /// The name of the step's service type, if the step is skipped after its version has succeeded. Null if the
    /// database decides what is pending.
    /// </summary>
    string? VersionedName { get; }

    /// <summary>The name that identifies a versioned step together with its version, or null.</summary>
    string? GivenName => null;

    /// <summary>Records a versioned step in its database. Null if its service is no database client.</summary>
    IStepTable? Table => null;

    /// <summary>Why the migration step can never run in this process, or null.</summary>
    string? SkipReason { get; }

    /// <summary>Whether the step may have work that neither the database nor the store shows as pending.</summary>
    bool RunsAtEachStart => false;

    /// <summary>Whether the step uses one connection for all calls, which the application uses too.</summary>
    bool HasSharedConnection => false;

    /// <summary>
    /// Returns true unless the database shows a pending migration. It does not change the database, and throws if that
    /// cannot be read.
    /// </summary>
    Task<bool> IsUpToDateAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Does the work of a run that needs no database, while the lease is being acquired. The run repeats what fails.
    /// </summary>
    void Prepare()
    {
    }

    /// <summary>
    /// Throws if the migration step would refuse to run, so that the steps before it are not applied either.
    /// </summary>
    Task CheckAsync(IReadOnlyList<IMigrationStep> allSteps, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Permits one more attempt of a migration that is not retried, because an operator requests it.</summary>
    Task AllowRetryAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Logs and returns why the step's migrations do not match the application, or returns null.</summary>
    string? ReportMismatch() => null;

    /// <param name="context">The job context, whose term is that of the migration lease.</param>
    /// <param name="cancellationToken">
    /// Canceled when the process loses the lease or stops. A versioned step gets most of the shutdown's time first.
    /// </param>
    Task RunAsync(JobContext context, CancellationToken cancellationToken);
}
