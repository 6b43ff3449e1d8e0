using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>The model database's record of the versioned steps, and the operator who resolves a refusal.</summary>
internal sealed class ModelTable(Rollout rollout, RolloutProcess process) : IStepTable
{
    private ModelDatabase Database => rollout.Database;

    public async Task<StepTables?> ReadAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(ModelStep.QueryTime, process.Host.Clock, cancellationToken);
        return new(new(StepTable.Name, [.. Database.Rows]));
    }

    public Task<ApplicationTables> FindTablesAsync(CancellationToken cancellationToken) =>
        Task.FromResult(Database.IsEmpty ? ApplicationTables.None : ApplicationTables.InStepSchema);

    public Task<bool> HasAppliedMigrationsAsync(CancellationToken cancellationToken) => Task.FromResult(false);

    public Task<string?> TryAddAsync(StepRow? row, CancellationToken cancellationToken)
    {
        if (row is not null)
            Database.Add(row);

        // A database that is replaced during a run ends up with tables, but without the earlier rows.
        if (row is null or { Outcome: StepOutcome.InDoubt })
            rollout.After(1, () => Decide(row?.Outcome));

        return Task.FromResult<string?>(null);
    }

    /// <summary>Decides about the steps that are in doubt or, for null, have no row.</summary>
    private void Decide(StepOutcome? found)
    {
        rollout.Note($"the operator decides about the steps of {process}");
        foreach (var step in process.Steps.Where(step => step.Table is not null && Database.OutcomeOf(step) == found))
        {
            var outcome = Database.Has(step.Change) ? StepOutcome.Succeeded : StepOutcome.Owed;
            Database.Add(new(process.IdentityOf(step), outcome));
        }
    }
}
