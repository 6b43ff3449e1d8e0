using AspireElection.Jobs;
using AspireElection.Telemetry;

namespace AspireElection.Migrations;

/// <summary>Decides which versioned steps one run executes, and records their successes.</summary>
/// <param name="steps">The build's versioned steps.</param>
/// <param name="term">The term of the migration lease.</param>
/// <param name="stored">What the ledger of the migration election has at the start of the run.</param>
/// <param name="cancellationToken">Cancels the requests to the databases.</param>
internal sealed class VersionedRun(
    VersionedSteps steps, TermContext term, StepRecords stored, CancellationToken cancellationToken)
{
    /// <summary>The steps whose database was empty at the start of this run, and does not show that yet.</summary>
    private readonly List<IMigrationStep> _owed = [];
    private Dictionary<IMigrationStep, StepVerdict> _verdicts = [];

    private string Election => term.Context.Main.Election;

    /// <summary>Reads the databases before any step changes them.</summary>
    /// <param name="repeatsAll">Whether an operator has requested all steps, so that no doubt matters.</param>
    /// <exception cref="InvalidOperationException">It is unclear whether a step has run.</exception>
    public async Task DecideAsync(bool repeatsAll)
    {
        _verdicts = await steps.JudgeAsync(cancellationToken);
        if (!repeatsAll)
            steps.ThrowIfAmbiguous();

        foreach (var step in _verdicts.Keys.Where(step => _verdicts[step] == StepVerdict.Unclear).ToList())
        {
            if (await step.Table!.IsDatabaseEmptyAsync(cancellationToken))
            {
                _verdicts[step] = StepVerdict.Pending;
                _owed.Add(step);
            }
            else if (!repeatsAll && await step.Table.TryAddAsync(row: null, cancellationToken) is null)
            {
                throw Refuse(steps.IdentityOf(step));
            }
        }
    }

    public Task BeginAsync() => steps.IsEmpty ? Task.CompletedTask : StoreAsync(steps.CarryOver());

    public bool HasSucceeded(IMigrationStep step) =>
        _verdicts.GetValueOrDefault(step, StepVerdict.Pending) != StepVerdict.Pending;

    /// <summary>
    /// Notes in a database that was empty which steps it needs, because the next run finds the tables of the steps
    /// before them. It is called around each step, since one of them may create the database.
    /// </summary>
    public async Task RecordOwedAsync()
    {
        foreach (var step in _owed.ToList())
        {
            if (await TryAddAsync(step, hasSucceeded: false) is Recorded.InDatabase)
                _owed.Remove(step);
        }
    }

    /// <summary>Copies a success that only the store has to the step's database.</summary>
    public async Task OnSkippedAsync(IMigrationStep step)
    {
        if (steps.MayHaveRow(step) && !steps.HasRow(step))
            await RecordAsync(step);
    }

    public async Task OnSucceededAsync(IMigrationStep step)
    {
        if (step.VersionedName is null)
            return;

        _owed.Remove(step);
        steps.OnSucceeded(step);
        await RecordAsync(step);
    }

    private async Task RecordAsync(IMigrationStep step)
    {
        var place = steps.MayHaveRow(step) ? await TryAddAsync(step, hasSucceeded: true) : Recorded.Nowhere;
        await StoreAsync(steps.Mark(step, place));
    }

    private async Task<Recorded> TryAddAsync(IMigrationStep step, bool hasSucceeded)
    {
        var identity = steps.IdentityOf(step);
        try
        {
            if (await step.Table!.TryAddAsync(new(identity, hasSucceeded), cancellationToken) is not { } refusal)
                return Recorded.InDatabase;

            if (hasSucceeded && !steps.IsOnlyInStore(step))
                JobLog.StepOnlyInStore(term.Logger, Election, identity.ToString(), refusal);

            return Recorded.OnlyInStore;
        }
        catch (Exception)
        {
            // The database is missing or unavailable. The store keeps the success, and the next start copies it.
            return Recorded.Nowhere;
        }
    }

    private InvalidOperationException Refuse(VersionedStep step) => new(
        $"The migration step {step} has succeeded, but its database has tables and no record of it, as after " +
        "restoring an older dump. No step was run. If the database has the step's changes, execute this statement " +
        $"in it. If it lacks them, replace the last 1 with 0 first. {StepTable.DescribeInsert(Election, step)}");

    private async Task StoreAsync(StepRecords records)
    {
        await records.WriteAsync(stored, term.Context.Ledger, term.Leadership);
        stored = records;
    }
}

/// <summary>The result of adding a step's row.</summary>
internal enum Recorded
{
    Nowhere,
    OnlyInStore,
    InDatabase,
}
