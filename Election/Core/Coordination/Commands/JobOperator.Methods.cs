using AspireElection.Timing;

namespace AspireElection.Jobs;

// The commands as the application's code gives them: each is prepared and stored in one call.
internal sealed partial class JobOperator
{
    public Task SetPausedAsync(string job, bool isPaused, CancellationToken cancellationToken) =>
        ExecuteAsync(PreparePauseAsync(job, isPaused, user: null, cancellationToken), each => each.HasEffect);

    /// <inheritdoc cref="PrepareRunAsync"/>
    /// <returns>The stored request, which is null for the migrations, and the keys that it omits.</returns>
    public async Task<(RunRequest? Request, RunSelection Selection)> RunAsync(
        string job, DateTimeOffset? time, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var command = await PrepareRunAsync(job, time, cancellationToken);
        return (await command.StoreAsync(), command.Selection);
    }

    /// <inheritdoc cref="ILeaderElection.RunPartitionAsync"/>
    /// <returns>The ID of the stored request.</returns>
    public async Task<long> RunPartitionAsync(string job, string key, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var command = await PreparePartitionRunAsync(job, key, cancellationToken);
        return (await command.StoreAsync())!.Id;
    }

    /// <inheritdoc cref="ILeaderElection.CancelJobAsync"/>
    public Task<bool> CancelAsync(string job, CancellationToken cancellationToken) =>
        ExecuteAsync(PrepareCancelAsync(job, user: null, cancellationToken), each => each.HasEffect);

    /// <inheritdoc cref="ILeaderElection.RetryJobAsync"/>
    public Task<bool> RetryAsync(string job, DateTimeOffset scheduledTime, CancellationToken cancellationToken) =>
        ExecuteAsync(PrepareRetryAsync(job, scheduledTime, cancellationToken), each => each.HasEffect);

    /// <inheritdoc cref="ILeaderElection.RunOccurrenceAsync"/>
    public Task<RunSelection> BackfillAsync(
        string job, DateTimeOffset scheduledTime, string? key, CancellationToken cancellationToken) =>
        ExecuteAsync(PrepareBackfillAsync(job, scheduledTime, key, cancellationToken), each => each.Selection);

    /// <inheritdoc cref="ILeaderElection.DismissOccurrenceAsync"/>
    public Task<bool> DismissAsync(
        string job, DateTimeOffset scheduledTime, string? key, CancellationToken cancellationToken) =>
        ExecuteAsync(PrepareDismissalAsync(job, scheduledTime, key, cancellationToken), each => each.HasEffect);

    /// <inheritdoc cref="ILeaderElection.RetryUnfinishedRunsAsync"/>
    public Task<long> RetryRangeAsync(string job, RunFilter filter, CancellationToken cancellationToken) =>
        ExecuteAsync(PrepareRangeRetryAsync(job, filter, cancellationToken), each => each.Runs.Count);

    /// <inheritdoc cref="ILeaderElection.DismissUnfinishedRunsAsync"/>
    public Task<long> DismissRangeAsync(string job, RunFilter filter, CancellationToken cancellationToken) =>
        ExecuteAsync(PrepareRangeDismissalAsync(job, filter, cancellationToken), each => each.Runs.Count);

    private static async Task<T> ExecuteAsync<T>(Task<PreparedCommand> preparation, Func<PreparedCommand, T> getResult)
    {
        using var detached = CallerContext.Leave();
        var command = await preparation;
        await command.StoreAsync();
        return getResult(command);
    }
}
