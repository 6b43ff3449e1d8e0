using Microsoft.EntityFrameworkCore;

namespace AspireElection.Fencing;

/// <summary>Runs a function of the application.</summary>
internal sealed class DelegateWork<TResult>(DbContext context, Func<CancellationToken, Task<TResult>> operation)
    : IFencedWork<TResult>
{
    private readonly int _tracked = context.ChangeTracker.Entries().Count();
    private bool _hasSaved;

    private bool HasLoadedNothing => context.ChangeTracker.Entries().Count() == _tracked;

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
        // An entity that the failed attempt loaded would keep its old values in the next one.
        if (_tracked > 0)
            return !_hasSaved && !context.ChangeTracker.HasChanges() && HasLoadedNothing;
        context.ChangeTracker.Clear();
        return true;
    }

    private void OnSaving(object? sender, SavingChangesEventArgs saving) => _hasSaved = true;
}
