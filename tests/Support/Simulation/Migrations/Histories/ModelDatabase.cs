using AspireElection.Migrations;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>The application's database. It has no locks, so only the library keeps migrations apart.</summary>
internal sealed class ModelDatabase(TrueTime time)
{
    private readonly Dictionary<Change, long> _presentUntil = [];

    /// <summary>The probability that a step fails although it is not broken.</summary>
    public double FailureRate { get; set; }

    public List<StepRow> Rows { get; } = [];

    public bool IsEmpty => !_presentUntil.Keys.Any(Has);

    public bool HasRow(ModelStep step) => FindRow(step) is not null;

    public StepRow? FindRow(ModelStep step) => Rows.LastOrDefault(row =>
        (row.Step.Service, row.Step.Name, row.Step.Version) == (step.VersionedName, step.GivenName, step.Version));

    public void Apply(Change change) => _presentUntil[change] = long.MaxValue;

    public bool Has(Change change) => HadSince(change, long.MaxValue);

    /// <summary>Whether the change was present at the given time or later.</summary>
    public bool HadSince(Change change, long since) => _presentUntil.GetValueOrDefault(change, -1) >= since;

    /// <summary>Replaces the database with an empty one.</summary>
    public void Replace()
    {
        Rows.Clear();
        foreach (var change in _presentUntil.Keys.Where(Has).ToList())
            _presentUntil[change] = time.Now;
    }
}
