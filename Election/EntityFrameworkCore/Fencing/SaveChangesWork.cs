using Microsoft.EntityFrameworkCore;

namespace AspireElection.Fencing;

/// <summary>Saves the tracked changes, and leaves them pending until <see cref="Accept"/>.</summary>
internal sealed class SaveChangesWork(DbContext context) : IFencedWork<int>
{
    private readonly int _entities = context.ChangeTracker.Entries().Count();

    // The overload that defers acceptance would bypass an override of this one, which often audits or publishes.
    private readonly bool _isOverridden =
        new Func<CancellationToken, Task<int>>(context.SaveChangesAsync).Method.DeclaringType != typeof(DbContext);

    private bool _hasAccepted;

    public async Task<int> RunAsync(CancellationToken cancellationToken)
    {
        context.SavedChanges += OnSaved;
        try
        {
            return await (_isOverridden
                ? context.SaveChangesAsync(cancellationToken)
                : context.SaveChangesAsync(acceptAllChangesOnSuccess: false, cancellationToken));
        }
        finally
        {
            context.SavedChanges -= OnSaved;
        }
    }

    /// <summary>An override or an interceptor that has added entities would add them again.</summary>
    public bool TryPrepareRetry() => !_hasAccepted && context.ChangeTracker.Entries().Count() == _entities;

    public void Accept()
    {
        if (!_isOverridden && !_hasAccepted)
            context.ChangeTracker.AcceptAllChanges();
    }

    private void OnSaved(object? sender, SavedChangesEventArgs saved) =>
        _hasAccepted |= saved.AcceptAllChangesOnSuccess;
}
