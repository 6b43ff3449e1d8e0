using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>What a ledger records about the versioned migration steps. Each list has the latest entry last.</summary>
/// <param name="Positions">
/// The steps that have succeeded, by service type, position and version. Named steps are in it too, because a rollback
/// may return to a build in which they have no names.
/// </param>
/// <param name="Notes">
/// The named steps that have succeeded, the positions that a build with names has settled, the lists of unnamed steps
/// that have begun, and the steps that are in doubt.
/// </param>
/// <param name="Marks">The successes that their database has recorded too, or has refused to record.</param>
internal sealed record StepRecords(
    IReadOnlyList<string> Positions, IReadOnlyList<string> Notes, IReadOnlyList<string> Marks)
{
    private const string PositionsKey = MigrationRecord.Key + "/steps";
    private const string NotesKey = MigrationRecord.Key + "/step-notes";
    private const string MarksKey = MigrationRecord.Key + "/step-marks";
    private const string Settled = "settled ";
    private const string Doubt = "doubt ";
    private const string InDatabase = "database ";
    private const string OnlyInStore = "store ";
    private const int MaxOthers = 100;

    public static StepRecords None { get; } = new([], [], []);

    public bool IsEmpty => Positions.Count + Notes.Count == 0;

    public static StepRecords From(IReadOnlyDictionary<string, string> entries) => new(
        Parse(entries.GetValueOrDefault(PositionsKey)),
        Parse(entries.GetValueOrDefault(NotesKey)),
        Parse(entries.GetValueOrDefault(MarksKey)));

    /// <summary>Returns the records that the runs of a database's successes have left in the store.</summary>
    public static StepRecords From(IEnumerable<StepRow> rows) => rows
        .Where(row => row.Outcome == StepOutcome.Succeeded)
        .Select(row => row.Step)
        .Aggregate(None, (records, step) => (step.Name is null ? records : records.Settle(step.Service))
            .WithSuccess(step)
            .WithMark(step, Recorded.InDatabase));

    public StepInStore Find(VersionedStep step)
    {
        if (!HasSucceeded(step))
            return DoubtsOf(step).Any(Notes.Contains) ? StepInStore.InDoubt : StepInStore.Absent;

        if (HasMark(step, InDatabase))
            return StepInStore.Marked;

        return HasMark(step, OnlyInStore) ? StepInStore.StoreOnly : StepInStore.Unmarked;
    }

    public bool HasSucceeded(VersionedStep step) =>
        (step.NameId is { } id && Notes.Contains(id)) ||
        (Positions.Contains(step.PositionId) && MayBelongTo(step, step.PositionId));

    public bool HasAnyOf(string service) => PositionsOf(service).Any();

    /// <summary>Whether the latest success at another position has the step's version, and may be the step's.</summary>
    public bool MayHaveMoved(VersionedStep step) => PositionsOf(step.Service)
        .Select(id => (Id: id, Parts: id[(step.Service.Length + 1)..].Split(':', 2)))
        .GroupBy(entry => entry.Parts[0], (_, entries) => entries.Last())
        .Any(latest => latest.Parts[^1] == step.Version && MayBelongTo(step, latest.Id));

    /// <summary>Returns the service types for which a step with the given version has succeeded.</summary>
    public IEnumerable<string> ServicesWith(string version) => Positions
        .Select(id => id.Split('#', 2))
        .Where(parts => parts[^1].Split(':', 2)[^1] == version)
        .Select(parts => parts[0]);

    public StepRecords With(StepRecords later) =>
        new(Append(Positions, later.Positions), Append(Notes, later.Notes), Append(Marks, later.Marks));

    public StepRecords WithNote(string note) => this with { Notes = Append(Notes, [note]) };

    public StepRecords WithDoubt(VersionedStep step) => WithNote(DoubtsOf(step)[0]);

    public StepRecords WithSuccess(VersionedStep step) =>
        With(new([step.PositionId], step.NameId is { } id ? [Settled + step.PositionId, id] : [], []));

    public StepRecords WithMark(VersionedStep step, Recorded place)
    {
        if (place == Recorded.Nowhere)
            return this;

        var mark = place == Recorded.InDatabase ? InDatabase : OnlyInStore;
        string[] ids = step.NameId is { } id ? [step.PositionId, id] : [step.PositionId];
        return this with { Marks = Append(Marks, [.. ids.Select(each => mark + each)]) };
    }

    /// <summary>Keeps the present positions of a service type from being attributed to later named steps.</summary>
    public StepRecords Settle(string service) =>
        this with { Notes = Append(Notes, [.. PositionsOf(service).Select(id => Settled + id)]) };

    /// <summary>Keeps the entries of this build's steps, and the latest others for a rollback.</summary>
    public StepRecords Trim(IReadOnlyCollection<VersionedStep> steps)
    {
        var positions = Keep(Positions, steps.Select(step => step.PositionId));
        var settled = positions.Select(id => Settled + id).Intersect(Notes);
        var others = Notes.Where(note => !note.StartsWith(Settled, StringComparison.Ordinal)).ToList();
        var notes = Keep(others, steps.Select(step => step.NameId).Concat(steps.SelectMany(DoubtsOf)));
        var marks = positions.Concat(notes).SelectMany(id => new[] { InDatabase + id, OnlyInStore + id });
        return new(positions, [.. settled, .. notes], [.. marks.Intersect(Marks)]);

        List<string> Keep(IReadOnlyList<string> entries, IEnumerable<string?> needed) =>
            [.. entries.Where(needed.Concat(entries.TakeLast(steps.Count + MaxOthers)).ToHashSet().Contains)];
    }

    /// <summary>Writes the lists that differ from the stored ones.</summary>
    public async Task WriteAsync(StepRecords stored, ILedger ledger, Leadership leadership)
    {
        using var call = leadership.Isolate(leadership.Ended);
        // A success without its mark would also count in a database that replaces this one.
        if (!Marks.SequenceEqual(stored.Marks))
            await ledger.WriteAsync(leadership.Term, MarksKey, JobRecord.ToJson(Marks), call.Token);

        // The notes come next, because without them, the position of a named step could be attributed to another.
        if (!Notes.SequenceEqual(stored.Notes))
            await ledger.WriteAsync(leadership.Term, NotesKey, JobRecord.ToJson(Notes), call.Token);

        if (!Positions.SequenceEqual(stored.Positions))
            await ledger.WriteAsync(leadership.Term, PositionsKey, JobRecord.ToJson(Positions), call.Token);
    }

    /// <summary>The step's own note comes first. A step that has received a name keeps its earlier doubt.</summary>
    private static string[] DoubtsOf(VersionedStep step) =>
        step.Name is null ? [Doubt + step.PositionId] : [$"{Doubt}{step.Name}:{step.Version}", Doubt + step.PositionId];

    private static List<string> Parse(string? json) => [.. JobRecord.ParseVersions(json).OfType<string>()];

    private static List<string> Append(IReadOnlyList<string> earlier, IReadOnlyList<string> later) =>
        [.. earlier.Except(later), .. later];

    /// <summary>An unnamed step accepts a settled position, because a rollback may return to its build.</summary>
    private bool MayBelongTo(VersionedStep step, string positionId) =>
        step.Name is null || !Notes.Contains(Settled + positionId);

    private bool HasMark(VersionedStep step, string mark) =>
        (step.NameId is { } id && Marks.Contains(mark + id)) ||
        (Marks.Contains(mark + step.PositionId) && MayBelongTo(step, step.PositionId));

    private IEnumerable<string> PositionsOf(string service) =>
        Positions.Where(id => id.StartsWith(service + '#', StringComparison.Ordinal));
}
