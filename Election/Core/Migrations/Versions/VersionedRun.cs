using AspireElection.Jobs;
using AspireElection.Telemetry;

namespace AspireElection.Migrations;

/// <summary>Decides which versioned steps one run executes, and records their successes.</summary>
/// <param name="steps">The build's versioned steps.</param>
/// <param name="term">The term of the migration lease.</param>
/// <param name="stored">What the ledger of the migration election has at the start of the run.</param>
/// <param name="repeatsAll">Whether an operator has requested all steps, so that no doubt matters.</param>
/// <param name="cancellationToken">Cancels the requests to the databases.</param>
internal sealed class VersionedRun(
    VersionedSteps steps, TermContext term, StepRecords stored, bool repeatsAll, CancellationToken cancellationToken)
{
    /// <summary>The steps whose database was empty at the start of this run, and does not show that yet.</summary>
    private readonly List<IMigrationStep> _owed = [];
    private readonly Dictionary<IMigrationStep, StepVerdict> _verdicts = [];

    private string Election => term.Context.Main.Election;

    /// <summary>Reads the databases before any step changes them.</summary>
    /// <exception cref="InvalidOperationException">It is unclear whether a step has run.</exception>
    public async Task DecideAsync()
    {
        foreach (var service in steps.ByService)
        {
            try
            {
                await JudgeAsync(service);
            }
            catch (Exception exception)
                when (!DatabaseOutage.IsShownBy(exception) && !cancellationToken.IsCancellationRequested)
            {
                // An earlier step may create the user or the folder of this database, so it is read again later. After
                // an outage, that would be too late to see that the database was empty.
            }
        }

        await ResolveDoubtsAsync();
    }

    public Task BeginAsync() => steps.IsEmpty ? Task.CompletedTask : StoreAsync(steps.CarryOver());

    /// <summary>Must be called when it is the step's turn.</summary>
    public async Task<bool> HasSucceededAsync(IMigrationStep step)
    {
        if (step.VersionedName is null)
            return false;

        if (!_verdicts.ContainsKey(step))
        {
            await JudgeAsync(steps.ByService.First(service => service.Contains(step)));
            await ResolveDoubtsAsync();
        }

        return _verdicts[step] != StepVerdict.Pending;
    }

    /// <summary>
    /// Notes in a database that was empty which steps it needs, because the next run finds the tables of the steps
    /// before them. It is called around each step, since one of them may create the database.
    /// </summary>
    public async Task RecordOwedAsync()
    {
        foreach (var step in _owed.ToList())
        {
            if (await TryAddAsync(step, hasSucceeded: false) is not Recorded.InDatabase)
                continue;

            _owed.Remove(step);
            steps.OnOwed(step);
        }
    }

    /// <summary>Copies a success that only the store has to the step's database.</summary>
    public async Task OnSkippedAsync(IMigrationStep step)
    {
        if (steps.FindInDatabase(step) is not (StepInDatabase.Unsupported or StepInDatabase.Succeeded))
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

    private async Task JudgeAsync(List<IMigrationStep> service)
    {
        foreach (var (step, verdict) in await steps.JudgeAsync(service, cancellationToken))
            _verdicts[step] = verdict;
    }

    private async Task ResolveDoubtsAsync()
    {
        if (!repeatsAll)
            steps.ThrowIfAmbiguous();

        foreach (var step in _verdicts.Keys.Where(step => _verdicts[step] == StepVerdict.Unclear).ToList())
        {
            var isEmpty = await step.Table!.IsDatabaseEmptyAsync(cancellationToken);
            if (isEmpty)
                _owed.Add(step);
            // The operator's statement needs the table. If it cannot be created, the store decides.
            else if (!repeatsAll && await step.Table.TryAddAsync(row: null, cancellationToken) is null)
                throw Refuse(steps.IdentityOf(step));

            _verdicts[step] = isEmpty ? StepVerdict.Pending : StepVerdict.Done;
        }
    }

    private async Task RecordAsync(IMigrationStep step)
    {
        var found = steps.FindInDatabase(step);
        var place = found == StepInDatabase.Unsupported ? Recorded.Nowhere : await TryAddAsync(step, true);
        // The next start would obey the earlier row, so the run fails, and its retry only adds the new one.
        if (found == StepInDatabase.Owed && place != Recorded.InDatabase)
        {
            throw new InvalidOperationException(
                $"The migration step {steps.IdentityOf(step)} has succeeded, but its row could not be added to " +
                $"{StepTable.Name}. Until a retry of this process adds it, any other process runs the step again.");
        }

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
            // The database is missing or unavailable. A later run adds the row.
            return Recorded.Nowhere;
        }
    }

    private InvalidOperationException Refuse(VersionedStep step) => new(
        $"The migration step {step} has succeeded, but its database has tables and no record of it, as after " +
        "restoring an older dump. If the database has the step's changes, execute this statement in it. If it " +
        $"lacks them, replace '1 FROM' with '0 FROM' first. {StepTable.DescribeInsert(Election, step)}");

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
