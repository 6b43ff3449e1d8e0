using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>The model database's record of the versioned steps, and the operator who resolves a refusal.</summary>
internal sealed class ModelTable(Rollout rollout, RolloutProcess process) : IStepTable
{
    private ModelDatabase Database => rollout.Database;

    public async Task<IReadOnlyList<StepRow>?> ReadAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(ModelStep.QueryTime, process.Host.Clock, cancellationToken);
        return [.. Database.Rows];
    }

    public Task<bool> IsDatabaseEmptyAsync(CancellationToken cancellationToken) => Task.FromResult(Database.IsEmpty);

    public Task<string?> TryAddAsync(StepRow? row, CancellationToken cancellationToken)
    {
        if (row is null)
            rollout.After(1, Decide);
        else
            Database.Rows.Add(row);

        return Task.FromResult<string?>(null);
    }

    /// <summary>A database that is replaced during a run ends up with tables, but without the earlier rows.</summary>
    private void Decide()
    {
        rollout.Note($"the operator decides about the steps of {process}");
        var steps = process.Candidate.Work.Workload.Migrator!.VersionedSteps;
        foreach (var step in process.Steps.Where(step => step.Table is not null && !Database.HasRow(step)))
            Database.Rows.Add(new(steps.IdentityOf(step), Database.Has(step.Change)));
    }
}
