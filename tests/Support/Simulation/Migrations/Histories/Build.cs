using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>A release of the simulated application, with one change for each of its migration steps.</summary>
internal sealed record Build(string Name, IReadOnlyList<Change> Changes)
{
    public bool IsBroken => Changes.Any(change => change.IsBroken);

    public static Build DrawFirst(SeededRandom random) =>
        new("old", [.. Enumerable.Range(0, random.Next(1, 4)).Select(step => DrawChange(random, step))]);

    /// <summary>The next release changes one step or adds one.</summary>
    public Build DrawNext(SeededRandom random)
    {
        var changes = Changes.ToList();
        var step = random.Next(changes.Count + 1);
        if (step == changes.Count)
            changes.Add(DrawChange(random, step));

        changes[step] = changes[step] with { Version = 2, IsBroken = random.NextBool(0.4) };
        return new Build("new", changes);
    }

    public override string ToString() => $"{Name} build: {string.Join(", ", Changes)}";

    private static Change DrawChange(SeededRandom random, int step) => new(
        step,
        random.Pick(StepKind.Checked, StepKind.Unchecked, StepKind.Versioned, StepKind.Recorded),
        TimeSpan.FromSeconds(random.Pick(0.01, 0.3, 2, 14)),
        IsCancelable: random.NextBool(0.8));
}

/// <summary>What one version of a migration step applies to the database.</summary>
internal sealed record Change(int Step, StepKind Kind, TimeSpan Duration, bool IsCancelable)
{
    public int Version { get; init; } = 1;

    public bool IsBroken { get; init; }

    public override string ToString() => $"{(IsBroken ? "broken " : "")}{Kind} step {Step} v{Version}";
}

internal enum StepKind
{
    /// <summary>The step can query whether it is pending, as SQL files can.</summary>
    Checked,

    /// <summary>An idempotent function, which runs on every start.</summary>
    Unchecked,

    /// <summary>A function that is skipped once its version has succeeded.</summary>
    Versioned,

    /// <summary>A versioned function whose success its database records too.</summary>
    Recorded,
}
