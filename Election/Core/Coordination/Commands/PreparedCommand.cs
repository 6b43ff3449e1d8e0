namespace AspireElection.Jobs;

/// <summary>A command that has been validated against the stored state, and has changed nothing yet.</summary>
/// <param name="StoreAsync">Stores the command. It returns the request of a run, and otherwise null.</param>
internal sealed record PreparedCommand(Func<Task<RunRequest?>> StoreAsync)
{
    /// <summary>A command that has found nothing to change.</summary>
    public static PreparedCommand Nothing { get; } = Of(() => Task.CompletedTask) with { HasEffect = false };

    public bool HasEffect { get; init; } = true;

    public AffectedRuns Runs { get; init; } = AffectedRuns.None;

    public RunSelection Selection { get; init; } = RunSelection.All;

    public static PreparedCommand Of(Func<Task> store) => new(async () =>
    {
        await store();
        return null;
    });

    /// <summary>Returns a command that is stored only if it has found runs.</summary>
    public static PreparedCommand Of(AffectedRuns runs, Func<Task> store) =>
        (runs.Count == 0 ? Nothing : Of(store)) with { Runs = runs };
}
