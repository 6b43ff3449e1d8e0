using System.Collections;
using System.Collections.Immutable;

namespace AspireElection.Resources;

/// <summary>
/// The resources of the application model: those that the application has declared, followed by the rows. The Aspire
/// CLI finds only what is in the model. Rows appear while Aspire enumerates it, which its own list does not allow.
/// </summary>
internal sealed class ResourcesWithRows(IResourceCollection declared) : IResourceCollection
{
    private ImmutableList<IResource> _rows = [];

    public int Count => declared.Count + _rows.Count;

    public bool IsReadOnly => false;

    public IResource this[int index]
    {
        get => index < declared.Count ? declared[index] : _rows[index - declared.Count];
        set => declared[index] = value;
    }

    /// <summary>Appends a row. Unlike the other changes, this is thread-safe.</summary>
    public void AddRow(Row row) => ImmutableInterlocked.Update(ref _rows, rows => rows.Add(row));

    public IEnumerator<IResource> GetEnumerator() => declared.Concat(_rows).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public bool Contains(IResource item) => IndexOf(item) >= 0;

    public int IndexOf(IResource item) => Array.IndexOf([.. declared, .. _rows], item);

    /// <summary>Omits the rows that were added after the caller had read <see cref="Count"/>.</summary>
    public void CopyTo(IResource[] array, int arrayIndex)
    {
        declared.CopyTo(array, arrayIndex);
        var start = arrayIndex + declared.Count;
        var rows = _rows;
        rows.CopyTo(0, array, start, Math.Min(rows.Count, array.Length - start));
    }

    public void Add(IResource item) => declared.Add(item);

    public void Insert(int index, IResource item) => declared.Insert(Math.Min(index, declared.Count), item);

    public bool Remove(IResource item) => declared.Remove(item);

    public void RemoveAt(int index) => declared.RemoveAt(index);

    public void Clear() => declared.Clear();
}
