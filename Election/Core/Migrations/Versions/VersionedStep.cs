namespace AspireElection.Migrations;

/// <summary>The identity of a migration step that is skipped once its version has succeeded.</summary>
/// <param name="Service">The type of the step's service.</param>
/// <param name="Position">The step's index among the build's versioned steps of that service type.</param>
/// <param name="Name">The name that the application has given the step, or null.</param>
/// <param name="Version">The step's version.</param>
internal sealed record VersionedStep(string Service, int Position, string? Name, string Version)
{
    /// <summary>The step's entry in <see cref="StepRecords.Positions"/>.</summary>
    public string PositionId => FormattableString.Invariant($"{Service}#{Position}:{Version}");

    /// <summary>The step's entry in <see cref="StepRecords.Notes"/>, or null if it has no name.</summary>
    public string? NameId => Name is null ? null : $"done {Name}:{Version}";

    /// <summary>A named step may move, and a rollback may return to a build in which it has no name.</summary>
    public bool IsSame(VersionedStep step) => step.Name is null ? PositionId == step.PositionId : NameId == step.NameId;

    public override string ToString() =>
        Name is null ? $"of {Service} with version '{Version}'" : $"'{Name}' with version '{Version}'";
}
