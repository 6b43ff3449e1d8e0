using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;

namespace AspireElection.Fencing;

/// <summary>Saves the tracked changes, and if possible leaves them pending until <see cref="Accept"/>.</summary>
internal sealed class SaveChangesWork(DbContext context) : IFencedWork<int>
{
    private readonly int _pending = CountPending(context);
    private readonly bool _isCustomized = IsCustomized(context);
    private bool _hasAccepted;

    public async Task<int> RunAsync(CancellationToken cancellationToken)
    {
        context.SavedChanges += OnSaved;
        try
        {
            return await (_isCustomized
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
        // An override or an interceptor that has added entities would add them again, and accepted ones would be lost.
        if (_hasAccepted || CountPending(context) != _pending)
            return false;
        ForgetGeneratedKeys();
        return true;
    }

    public void Accept()
    {
        if (!_isCustomized && !_hasAccepted)
            context.ChangeTracker.AcceptAllChanges();
    }

    private static int CountPending(DbContext context) =>
        context.ChangeTracker.Entries().Count(entry => entry.State != EntityState.Unchanged);

    /// <summary>
    /// Whether the application's code runs in a save. It often audits or publishes events and then saves again, which
    /// would insert the rows twice if their acceptance were deferred.
    /// </summary>
    private static bool IsCustomized(DbContext context) =>
        new Func<CancellationToken, Task<int>>(context.SaveChangesAsync).Method.DeclaringType != typeof(DbContext) ||
        new Func<bool, CancellationToken, Task<int>>(context.SaveChangesAsync).Method.DeclaringType !=
            typeof(DbContext) ||
        context.GetService<IInterceptors>().Aggregate<ISaveChangesInterceptor>() is not null;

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
