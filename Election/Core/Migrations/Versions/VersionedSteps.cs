using System.Collections.Concurrent;

namespace AspireElection.Migrations;

/// <summary>
/// Tracks which versioned steps have succeeded. It remembers every record that the process has read, so a store that
/// loses its data does not make the process repeat a step, and the process can record the successes again.
/// </summary>
/// <param name="steps">All migration steps of the build.</param>
/// <param name="buildVersion">The version of the build's migrations.</param>
internal sealed class VersionedSteps(IReadOnlyList<IMigrationStep> steps, string buildVersion)
{
    private readonly OrderedDictionary<IMigrationStep, VersionedStep> _identities = StepIdentities.Of(steps);
    private readonly ConcurrentDictionary<IMigrationStep, StepInDatabase> _inDatabase = [];

    /// <summary>The outcomes of this process's runs that their databases have not recorded yet.</summary>
    private readonly ConcurrentDictionary<IMigrationStep, StepOutcome> _unrecorded = [];
    private readonly Lock _gate = new();
    private volatile StepRecords _known = StepRecords.None;

    public bool IsEmpty => _identities.Count == 0;

    /// <summary>The steps of each service type, which share a database.</summary>
    public IEnumerable<List<IMigrationStep>> ByService =>
        _identities.Keys.GroupBy(step => step.VersionedName, (_, service) => service.ToList());

    private IEnumerable<IGrouping<string, VersionedStep>> Services => _identities.Values.GroupBy(step => step.Service);

    /// <summary>Lists the steps whose outcome has no row, as their database or schema was unavailable.</summary>
    public IReadOnlyList<IMigrationStep> ListUnrecorded(StepOutcome outcome) =>
        [.. _identities.Keys.Where(step => _unrecorded.TryGetValue(step, out var found) && found == outcome)];

    public VersionedStep IdentityOf(IMigrationStep step) => _identities[step];

    /// <summary>What the step's database had about it when it was last read or written.</summary>
    public StepInDatabase FindInDatabase(IMigrationStep step) => _inDatabase.GetValueOrDefault(step);

    public bool HasSucceededByStore(IMigrationStep step) => _known.HasSucceeded(_identities[step]);

    public bool IsOnlyInStore(IMigrationStep step) => _known.Find(_identities[step]) == StepInStore.StoreOnly;

    public bool IsInDoubtByStore(IMigrationStep step) => _known.Find(_identities[step]) == StepInStore.InDoubt;

    /// <summary>Reads the database of one of <see cref="ByService"/>, and decides about its steps.</summary>
    public async Task<Dictionary<IMigrationStep, StepVerdict>> JudgeAsync(
        List<IMigrationStep> service, CancellationToken cancellationToken)
    {
        try
        {
            if (service[0].Table is not null)
                await ReadDatabaseAsync(service, cancellationToken);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested && service.TrueForAll(CountsWithoutDatabase))
        {
            // The service of a step that succeeded long ago may have lost its credentials.
            service.ForEach(step => _inDatabase[step] = StepInDatabase.Unsupported);
        }

        return service.ToDictionary(step => step, Judge);
    }

    /// <summary>Updates <see cref="FindInDatabase"/> for one of <see cref="ByService"/> that has a table.</summary>
    public async Task ReadDatabaseAsync(List<IMigrationStep> service, CancellationToken cancellationToken)
    {
        var tables = await service[0].Table!.ReadAsync(cancellationToken);
        // Another service of this build may have another schema, and its rows here may be another deployment's.
        var others = Services.Select(other => other.Key).Except([service[0].VersionedName]).ToHashSet();
        var rows = tables?.Own.All.Where(row => !others.Contains(row.Step.Service));
        var known = Update(StepRecords.From(rows ?? []).With);
        foreach (var step in service)
            _inDatabase[step] = tables is null ? StepInDatabase.Unsupported : Find(_identities[step], tables, known);
    }

    public void Remember(MigrationRecord record)
    {
        if (IsEmpty)
            return;

        Update(known =>
        {
            known = known.With(record.MainSteps).With(record.OwnSteps);
            var hasNoSteps = record.IsComplete && known.IsEmpty;
            var inherited = _identities.Values.Where(step => Inherits(step, record, hasNoSteps));
            return inherited.Aggregate(known, (records, step) => records.WithSuccess(step));
        });
    }

    /// <exception cref="InvalidOperationException">It is unclear to which step a record belongs.</exception>
    public void ThrowIfAmbiguous()
    {
        foreach (var service in Services)
            StepIdentities.ThrowIfAmbiguous(service, _known);

        StepIdentities.ThrowIfTypeMayHaveChanged(_identities.Values, _known);
    }

    /// <summary>Attributes the existing records to this build's steps, and returns the records to store.</summary>
    public StepRecords CarryOver() => Update(known =>
    {
        var succeeded = _identities.Values.Where(known.HasSucceeded).ToList();
        // A step that has just received a name keeps the mark of its position.
        known = succeeded.FindAll(step => known.Find(step) == StepInStore.Marked)
            .Aggregate(known, (records, step) => records.WithMark(step, Recorded.InDatabase));
        foreach (var service in Services)
        {
            if (service.First().Name is not null)
                known = known.Settle(service.Key);

            if (StepIdentities.ListNoteOf(service) is { } note)
                known = known.WithNote(note);
        }

        return succeeded.Aggregate(known, (records, step) => records.WithSuccess(step));
    });

    public void OnOwed(IMigrationStep step) => _inDatabase[step] = StepInDatabase.Owed;

    public void OnSucceeded(IMigrationStep step)
    {
        if (FindInDatabase(step) != StepInDatabase.Unsupported)
            _unrecorded[step] = StepOutcome.Succeeded;

        Update(known => known.WithSuccess(_identities[step]));
    }

    /// <summary>Remembers that a step is in doubt, unless its database has recorded that.</summary>
    public void OnDoubt(IMigrationStep step, Recorded place)
    {
        if (place == Recorded.Nowhere)
            _unrecorded[step] = StepOutcome.InDoubt;
        else
            _unrecorded.TryRemove(step, out _);

        if (place == Recorded.OnlyInStore)
            Update(known => known.WithDoubt(_identities[step]));
    }

    /// <summary>Notes where a success is recorded, and returns the records to store.</summary>
    public StepRecords Mark(IMigrationStep step, Recorded place)
    {
        if (place != Recorded.Nowhere)
            _unrecorded.TryRemove(step, out _);

        return Update(known => known.WithMark(_identities[step], place));
    }

    private StepVerdict Judge(IMigrationStep step)
    {
        if (_unrecorded.TryGetValue(step, out var outcome))
            return outcome == StepOutcome.InDoubt ? StepVerdict.InDoubt : StepVerdict.Unrecorded;

        return StepRules.Decide(_known.Find(_identities[step]), FindInDatabase(step));
    }

    private static StepInDatabase Find(VersionedStep step, StepTables tables, StepRecords known)
    {
        var own = Find(step, tables.Own, known);
        if (own != StepInDatabase.Absent || tables.Shared is not { } shared)
            return own;

        var inShared = Find(step, shared, StepRecords.From(shared.All).With(known));
        return inShared is StepInDatabase.Succeeded or StepInDatabase.Inherited ? StepInDatabase.Shared : own;
    }

    private static StepInDatabase Find(VersionedStep step, StepRows rows, StepRecords known)
    {
        switch (rows.OutcomeOf(recorded => recorded.IsSame(step)))
        {
            case StepOutcome.Succeeded:
                return StepInDatabase.Succeeded;
            case StepOutcome.Owed:
                return StepInDatabase.Owed;
            case StepOutcome.InDoubt:
                return StepInDatabase.InDoubt;
        }

        // The step may have had no name, unless the store knows that its position was another step's.
        if (StepRecords.From(rows.All).HasSucceeded(step) && known.HasSucceeded(step))
            return StepInDatabase.Inherited;

        var withoutName = rows.OutcomeOf((step with { Name = null }).Equals);
        return withoutName == StepOutcome.InDoubt ? StepInDatabase.InDoubt : StepInDatabase.Absent;
    }

    private bool CountsWithoutDatabase(IMigrationStep step) =>
        _known.Find(_identities[step]) is StepInStore.Unmarked or StepInStore.StoreOnly;

    /// <summary>
    /// Whether the success of a build shows that of the step. A ledger may have only the former, and a build with one
    /// step has that step's version. Among several steps, only one that alone has that version inherits it.
    /// </summary>
    private bool Inherits(VersionedStep step, MigrationRecord record, bool hasNoSteps)
    {
        if (record.Job.Versions.Contains(buildVersion))
            return hasNoSteps || steps.Count == 1;

        return hasNoSteps && record.Main.State?.DoneVersion == step.Version &&
            steps.Count(other => other.Version == step.Version) == 1;
    }

    private StepRecords Update(Func<StepRecords, StepRecords> change)
    {
        lock (_gate)
            return _known = change(_known).Trim(_identities.Values);
    }
}
