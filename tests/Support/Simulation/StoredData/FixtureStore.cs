using AspireElection.Hosting;

namespace AspireElection.Tests.StoredData;

/// <summary>Saves and restores the raw contents of one kind of store, without the library's readers.</summary>
internal abstract class FixtureStore
{
    /// <summary>The name of the store's fixture in the folder of each release.</summary>
    public abstract string Name { get; }

    /// <summary>The <see cref="FixtureParts"/> of a new fixture.</summary>
    public virtual IEnumerable<string> Parts => FixtureParts.Common;

    /// <summary>Whether a restarted store responds to reads of the ledger only while the lease is held.</summary>
    public virtual bool ReadsNeedLease => false;

    public abstract void Use(ElectionBuilder election);

    /// <summary>Lets the current build fill the empty store.</summary>
    public virtual Task<FixtureHeader> RecordAsync() => FixtureRecorder.WriteAsync(this, [.. Parts]);

    /// <summary>Returns the store's contents.</summary>
    public abstract IAsyncEnumerable<FixtureRow> SaveAsync();

    /// <summary>Replaces the store's contents. Expiries start now.</summary>
    public abstract Task RestoreAsync(IReadOnlyList<FixtureRow> rows);

    /// <summary>Writes through the fence that the store's package offers to applications.</summary>
    /// <exception cref="StaleTermException">A newer term has written.</exception>
    public virtual Task WriteFencedAsync(Term term) => throw new NotSupportedException($"{Name} has no fence.");
}
