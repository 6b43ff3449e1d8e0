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
    private readonly Lock _gate = new();
    private volatile StepRecords _known = StepRecords.None;

    public bool IsEmpty => _identities.Count == 0;

    private IEnumerable<IGrouping<string, VersionedStep>> Services => _identities.Values.GroupBy(step => step.Service);

    public bool HasSucceeded(IMigrationStep step) =>
        _identities.TryGetValue(step, out var identity) && _known.HasSucceeded(identity);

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
    }

    /// <summary>Attributes the existing records to this build's steps, and returns the records to store.</summary>
    public StepRecords CarryOver() => Update(known =>
    {
        var succeeded = _identities.Values.Where(known.HasSucceeded).ToList();
        foreach (var service in Services)
        {
            if (service.First().Name is not null)
                known = known.Settle(service.Key);

            if (StepIdentities.ListNoteOf(service) is { } note)
                known = known.WithNote(note);
        }

        return succeeded.Aggregate(known, (records, step) => records.WithSuccess(step));
    });

    /// <summary>Returns the records to store.</summary>
    public StepRecords OnSucceeded(IMigrationStep step) => Update(known => known.WithSuccess(_identities[step]));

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
