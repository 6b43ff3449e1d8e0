using AspireElection.Jobs;
using AspireElection.Telemetry;

namespace AspireElection.Migrations;

/// <summary>Decides which versioned steps one run executes, and records their successes.</summary>
/// <param name="job">The build's migrations.</param>
/// <param name="term">The term of the migration lease.</param>
/// <param name="stored">What the ledger of the migration election has at the start of the run.</param>
/// <param name="cancellationToken">Cancels the requests to the databases.</param>
internal sealed class VersionedRun(
    MigrationJob job, TermContext term, StepRecords stored, CancellationToken cancellationToken)
{
    /// <summary>A step's outcome is recorded even if the run is canceled, because no other node knows it.</summary>
    private static readonly TimeSpan OutcomeTimeout = TimeSpan.FromSeconds(30);

    private readonly VersionedSteps _steps = job.VersionedSteps;

    /// <summary>The steps whose database was empty at the start of this run, and does not show that yet.</summary>
    private readonly List<IMigrationStep> _owed = [];
    private readonly Dictionary<IMigrationStep, StepVerdict> _verdicts = [];

    private string Election => term.Context.Main.Election;

    /// <summary>Reads the databases before any step changes them.</summary>
    /// <exception cref="InvalidOperationException">It is unclear whether a step has run.</exception>
    public async Task DecideAsync()
    {
        foreach (var step in _steps.ListUnrecorded(StepOutcome.InDoubt))
            await RecordDoubtAsync(step);

        foreach (var service in _steps.ByService)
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

    public Task BeginAsync() => _steps.IsEmpty ? Task.CompletedTask : StoreAsync(_steps.CarryOver());

    /// <summary>Must be called when it is the step's turn.</summary>
    public async Task<bool> HasSucceededAsync(IMigrationStep step)
    {
        if (step.VersionedName is null)
            return false;

        var service = _steps.ByService.First(service => service.Contains(step));
        if (!_verdicts.TryGetValue(step, out var verdict))
        {
            await JudgeAsync(service);
            await ResolveDoubtsAsync();
        }
        else if (verdict == StepVerdict.Pending && _steps.FindInDatabase(step) != StepInDatabase.Unsupported)
        {
            // A node that has lost the lease may have recorded its outcome since this run began.
            await _steps.ReadDatabaseAsync(service, cancellationToken);
            var found = _steps.FindInDatabase(step);
            if (found == StepInDatabase.InDoubt)
                throw await RefuseInDoubtAsync(step);

            if (found == StepInDatabase.Succeeded)
                _verdicts[step] = StepVerdict.Done;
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
            if (await TryAddAsync(step, StepOutcome.Owed, cancellationToken) is not Recorded.InDatabase)
                continue;

            _owed.Remove(step);
            _steps.OnOwed(step);
        }
    }

    /// <summary>Copies a success that only the store has to the step's database.</summary>
    public async Task OnSkippedAsync(IMigrationStep step)
    {
        _owed.Remove(step);
        if (_steps.FindInDatabase(step) is not (StepInDatabase.Unsupported or StepInDatabase.Succeeded))
            await RecordAsync(step);
    }

    public async Task OnSucceededAsync(IMigrationStep step)
    {
        if (step.VersionedName is null)
            return;

        _owed.Remove(step);
        _steps.OnSucceeded(step);
        await RecordAsync(step);
    }

    /// <summary>After the last step, adds the rows for which no schema existed at their turn.</summary>
    public async Task RecordRemainingAsync()
    {
        foreach (var step in _steps.ListUnrecorded(StepOutcome.Succeeded))
        {
            try
            {
                await step.Table!.TryAddAsync(row: null, cancellationToken);
            }
            catch (Exception) when (!cancellationToken.IsCancellationRequested)
            {
                // The database is missing or unavailable. A later run adds the row.
                continue;
            }

            await RecordAsync(step);
        }
    }

    /// <summary>Records that a step has returned after the lease was lost, so that it is not repeated.</summary>
    public Task OnDoubtAsync(IMigrationStep step)
    {
        _owed.Remove(step);
        MigrationLog.StepInDoubt(term.Logger, Election, _steps.IdentityOf(step).ToString());
        return RecordDoubtAsync(step);
    }

    private async Task JudgeAsync(List<IMigrationStep> service)
    {
        foreach (var (step, verdict) in await _steps.JudgeAsync(service, cancellationToken))
            _verdicts[step] = verdict;
    }

    private async Task ResolveDoubtsAsync()
    {
        _steps.ThrowIfAmbiguous();
        foreach (var (step, verdict) in _verdicts.ToList())
        {
            if (verdict == StepVerdict.InDoubt)
                throw await RefuseInDoubtAsync(step);

            if (verdict is StepVerdict.Unclear or StepVerdict.SharedAndStored or StepVerdict.OnlyShared)
                _verdicts[step] = await DecideWithoutRowAsync(step, verdict);
        }
    }

    /// <summary>Decides about a step whose success is recorded, but not in its own table.</summary>
    private async Task<StepVerdict> DecideWithoutRowAsync(IMigrationStep step, StepVerdict verdict)
    {
        if (await IsDatabaseNewAsync(step))
        {
            _owed.Add(step);
            return StepVerdict.Pending;
        }

        if (verdict == StepVerdict.SharedAndStored)
            return StepVerdict.Unrecorded;

        // The operator's statement needs the table. If it cannot be created, the store's success decides.
        var refusal = await step.Table!.TryAddAsync(row: null, cancellationToken);
        if (refusal is not null && verdict == StepVerdict.Unclear)
            return StepVerdict.Done;

        var tables = await step.Table.ReadAsync(cancellationToken);
        var identity = _steps.IdentityOf(step);
        throw verdict == StepVerdict.Unclear
            ? StepRefusals.RestoredDump(Election, identity, tables)
            : StepRefusals.SharedRow(Election, identity, tables, refusal);
    }

    /// <summary>The tables of other schemas may be the step's data, unless no migration has been applied.</summary>
    private async Task<bool> IsDatabaseNewAsync(IMigrationStep step) =>
        await step.Table!.FindTablesAsync(cancellationToken) switch
        {
            ApplicationTables.None => true,
            ApplicationTables.OnlyInOtherSchemas => await IsHistoryEmptyAsync(step),
            _ => false,
        };

    /// <summary>Unless a step migrates the step's context, any history may be that of its database.</summary>
    private async Task<bool> IsHistoryEmptyAsync(IMigrationStep step)
    {
        var histories = job.Steps.OfType<IMigrationHistory>().ToList();
        if (histories.Find(history => history.ContextType?.ToString() == step.VersionedName) is { } own)
            return await own.IsEmptyAsync(cancellationToken);

        // A function or a pipeline may migrate the context.
        if (await step.Table!.HasAppliedMigrationsAsync(cancellationToken))
            return false;

        foreach (var history in histories)
        {
            if (!await history.IsEmptyAsync(cancellationToken))
                return false;
        }

        return histories.Count > 0;
    }

    private async Task<InvalidOperationException> RefuseInDoubtAsync(IMigrationStep step)
    {
        var identity = _steps.IdentityOf(step);
        if (!_steps.IsInDoubtByStore(step))
            return StepRefusals.LostLease(Election, identity, await step.Table!.ReadAsync(cancellationToken));

        // The run that caused the doubt could not write to the store without its lease.
        await StoreAsync(stored.WithDoubt(identity));
        return StepRefusals.LostLeaseWithoutTable(identity);
    }

    private async Task RecordAsync(IMigrationStep step)
    {
        var found = _steps.FindInDatabase(step);
        var place = found == StepInDatabase.Unsupported
            ? Recorded.Nowhere
            : await TryAddOutcomeAsync(step, StepOutcome.Succeeded);
        // The next start would obey the earlier row, so the run fails, and its retry only adds the new one.
        if (found == StepInDatabase.Owed && place != Recorded.InDatabase)
        {
            throw new InvalidOperationException(
                $"The migration step {_steps.IdentityOf(step)} has succeeded, but its row could not be added to " +
                $"{StepTable.Name}. Until a retry of this process adds it, any other process runs the step again.");
        }

        await StoreAsync(_steps.Mark(step, place));
    }

    private async Task RecordDoubtAsync(IMigrationStep step)
    {
        var place = _steps.FindInDatabase(step) == StepInDatabase.Unsupported
            ? Recorded.OnlyInStore
            : await TryAddOutcomeAsync(step, StepOutcome.InDoubt);
        _steps.OnDoubt(step, place);
    }

    private async Task<Recorded> TryAddOutcomeAsync(IMigrationStep step, StepOutcome outcome)
    {
        using var timeout = new CancellationTokenSource(OutcomeTimeout, term.Clock);
        return await TryAddAsync(step, outcome, timeout.Token);
    }

    private async Task<Recorded> TryAddAsync(IMigrationStep step, StepOutcome outcome, CancellationToken token)
    {
        var identity = _steps.IdentityOf(step);
        try
        {
            if (await step.Table!.TryAddAsync(new(identity, outcome), token) is not { } refusal)
                return Recorded.InDatabase;

            if (outcome == StepOutcome.Succeeded && !_steps.IsOnlyInStore(step))
                JobLog.StepOnlyInStore(term.Logger, Election, identity.ToString(), refusal);

            return Recorded.OnlyInStore;
        }
        catch (Exception)
        {
            // The database is missing or unavailable. A later run adds the row.
            return Recorded.Nowhere;
        }
    }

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
