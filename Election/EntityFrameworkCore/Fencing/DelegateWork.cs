using Microsoft.EntityFrameworkCore;

namespace AspireElection.Fencing;

/// <summary>Runs a function of the application.</summary>
internal sealed class DelegateWork<TResult>(DbContext context, Func<CancellationToken, Task<TResult>> operation)
    : IFencedWork<TResult>
{
    private readonly bool _wasTracking = context.ChangeTracker.Entries().Any();
    private bool _hasSaved;

    public async Task<TResult> RunAsync(CancellationToken cancellationToken)
    {
        context.SavingChanges += OnSaving;
        try
        {
            return await operation(cancellationToken);
        }
        finally
        {
            context.SavingChanges -= OnSaving;
        }
    }

    /// <summary>Clearing the tracker would detach entities that the caller loaded before the transaction.</summary>
    public bool TryPrepareRetry()
    {
        if (_wasTracking)
            return !_hasSaved && !context.ChangeTracker.HasChanges();
        context.ChangeTracker.Clear();
        return true;
    }

    private void OnSaving(object? sender, SavingChangesEventArgs saving) => _hasSaved = true;
}
