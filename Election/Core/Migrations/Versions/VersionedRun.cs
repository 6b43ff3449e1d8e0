using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Records the successes of the versioned steps during one run.</summary>
/// <param name="steps">The build's versioned steps.</param>
/// <param name="term">The term of the migration lease.</param>
/// <param name="stored">What the ledger of the migration election has at the start of the run.</param>
internal sealed class VersionedRun(VersionedSteps steps, TermContext term, StepRecords stored)
{
    public Task BeginAsync() => steps.IsEmpty ? Task.CompletedTask : StoreAsync(steps.CarryOver());

    public Task OnSucceededAsync(IMigrationStep step) =>
        step.VersionedName is null ? Task.CompletedTask : StoreAsync(steps.OnSucceeded(step));

    private async Task StoreAsync(StepRecords records)
    {
        await records.WriteAsync(stored, term.Context.Ledger, term.Leadership);
        stored = records;
    }
}
