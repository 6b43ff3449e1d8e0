namespace AspireElection.Fencing;

/// <summary>
/// The writes of a fenced transaction. A rollback does not restore the change tracker, so each kind of work decides
/// whether running it again would lose or duplicate changes.
/// </summary>
internal interface IFencedWork<TResult>
{
    Task<TResult> RunAsync(CancellationToken cancellationToken);

    /// <summary>Prepares the context for another run after a rollback, or returns false if that is unsafe.</summary>
    bool TryPrepareRetry();
}
