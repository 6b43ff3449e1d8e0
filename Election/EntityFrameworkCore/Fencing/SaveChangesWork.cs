using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;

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

    public bool TryPrepareRetry()
    {
        // An override or an interceptor that has added entities would add them again.
        if (_hasAccepted || context.ChangeTracker.Entries().Count() != _entities)
            return false;
        ForgetGeneratedKeys();
        return true;
    }

    public void Accept()
    {
        if (!_isOverridden && !_hasAccepted)
            context.ChangeTracker.AcceptAllChanges();
    }

    /// <summary>
    /// SQLite generates the same keys again after a rollback. EF Core would see no change in them, and would write the
    /// temporary keys into the rows that refer to them.
    /// </summary>
    private void ForgetGeneratedKeys()
    {
        // Listing the entries discards their generated values.
        var entries = context.GetService<IUpdateAdapterFactory>().Create().GetEntriesToSave();
        foreach (var added in entries.Where(entry => entry.EntityState == EntityState.Added))
            added.ToEntityEntry().DetectChanges();
    }

    private void OnSaved(object? sender, SavedChangesEventArgs saved) =>
        _hasAccepted |= saved.AcceptAllChangesOnSuccess;
}
