namespace AspireElection.Migrations;

/// <summary>A request to run the migrations again. It never repeats a versioned step that has succeeded.</summary>
internal sealed class RepeatRequest
{
    private readonly HashSet<IMigrationStep> _allowed = [];

    /// <summary>Completed when the request has been served, dropped, or replaced by a later one.</summary>
    public TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Calls <see cref="IMigrationStep.AllowRetryAsync"/>, unless that has succeeded before.</summary>
    public async Task AllowRetryAsync(IMigrationStep step, CancellationToken cancellationToken)
    {
        if (_allowed.Contains(step))
            return;

        await step.AllowRetryAsync(cancellationToken);
        _allowed.Add(step);
    }
}
