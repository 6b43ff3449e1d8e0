namespace AspireElection.Migrations;

/// <summary>
/// A request to run all steps again. It permits one repetition of each step, however often a later step fails.
/// </summary>
internal sealed class RepeatRequest
{
    private readonly HashSet<IMigrationStep> _allowed = [];
    private readonly HashSet<IMigrationStep> _repeated = [];

    /// <summary>Completed when the request has been served, dropped, or replaced by a later one.</summary>
    public TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool HasRepeated(IMigrationStep step) => _repeated.Contains(step);

    public void OnRepeated(IMigrationStep step) => _repeated.Add(step);

    /// <summary>Calls <see cref="IMigrationStep.AllowRetryAsync"/>, unless that has succeeded before.</summary>
    public async Task AllowRetryAsync(IMigrationStep step, CancellationToken cancellationToken)
    {
        if (_allowed.Contains(step))
            return;

        await step.AllowRetryAsync(cancellationToken);
        _allowed.Add(step);
    }
}
