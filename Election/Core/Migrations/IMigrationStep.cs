using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>One call of <c>AddMigrations</c> or <c>AddSqlMigrations</c>.</summary>
internal interface IMigrationStep
{
    /// <summary>Identifies what this build would apply.</summary>
    string Version { get; }

    /// <summary>
    /// The step's name if it is skipped after its version has succeeded. Null if the database decides.
    /// </summary>
    string? VersionedName { get; }

    /// <summary>Why the step can never run in this process, or null.</summary>
    string? SkipReason { get; }

    /// <summary>
    /// Checks the database without changing it. Null if only a run can show whether anything is pending.
    /// </summary>
    Task<bool?> IsUpToDateAsync(CancellationToken cancellationToken);

    /// <summary>Throws if the step would refuse to run, so that the steps before it are not applied either.</summary>
    Task CheckAsync(IReadOnlyList<IMigrationStep> allSteps, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <param name="context">The job context, whose term is that of the migration lease.</param>
    /// <param name="cancellationToken">Canceled when the process stops or loses the lease.</param>
    Task RunAsync(JobContext context, CancellationToken cancellationToken);
}
