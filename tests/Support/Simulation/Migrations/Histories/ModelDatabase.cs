using AspireElection.Migrations;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>The application's database. It has no locks, so only the library keeps migrations apart.</summary>
internal sealed class ModelDatabase(TrueTime time)
{
    private readonly Dictionary<Change, long> _presentUntil = [];
    private readonly List<StepRow> _rows = [];

    /// <summary>The probability that a step fails although it is not broken.</summary>
    public double FailureRate { get; set; }

    public IReadOnlyList<StepRow> Rows => _rows;

    public bool IsEmpty => !_presentUntil.Keys.Any(Has);

    /// <summary>How often the database was replaced, or a row has demanded a step's run.</summary>
    public int Demands { get; private set; }

    public StepOutcome? OutcomeOf(ModelStep step) => new StepRows(StepTable.Name, Rows).OutcomeOf(row =>
        (row.Service, row.Name, row.Version) == (step.VersionedName, step.GivenName, step.Version));

    public void Add(StepRow row)
    {
        _rows.Add(row);
        if (row.Outcome == StepOutcome.Owed)
            Demands++;
    }

    public void Apply(Change change) => _presentUntil[change] = long.MaxValue;

    public bool Has(Change change) => HadSince(change, long.MaxValue);

    /// <summary>Whether the change was present at the given time or later.</summary>
    public bool HadSince(Change change, long since) => _presentUntil.GetValueOrDefault(change, -1) >= since;

    /// <summary>Replaces the database with an empty one.</summary>
    public void Replace()
    {
        _rows.Clear();
        Demands++;
        foreach (var change in _presentUntil.Keys.Where(Has).ToList())
            _presentUntil[change] = time.Now;
    }
}
