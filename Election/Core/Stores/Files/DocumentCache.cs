using System.Buffers;

namespace AspireElection.Stores.Files;

/// <summary>
/// The ledger document that this process wrote last, so that its reads and writes need not parse the file. It is used
/// only if the file still has the same bytes, because a length and a time would not reveal every change.
/// </summary>
internal sealed class DocumentCache
{
    private readonly Lock _gate = new();
    private volatile WrittenDocument? _last;

    /// <summary>Takes no lock, so that the release of a lease never waits for a read.</summary>
    public void Set(WrittenDocument? written) => _last = written;

    /// <summary>Queries the document if the file has its content. The result must not refer to the document.</summary>
    public bool TryQuery<T>(string file, Func<LedgerDocument, T> query, out T result)
    {
        lock (_gate)
        {
            if (_last is { } last && SharedFile.HasContent(file, last.Json.WrittenMemory))
            {
                result = query(last.Document);
                return true;
            }

            _last = null;
            result = default!;
            return false;
        }
    }

    /// <summary>Empties the cache, and returns the document for changing if the file has its content.</summary>
    public WrittenDocument? Take(string file)
    {
        WrittenDocument? last;
        lock (_gate)
        {
            last = _last;
            _last = null;
        }

        return last is not null && SharedFile.HasContent(file, last.Json.WrittenMemory) ? last : null;
    }
}

internal sealed record WrittenDocument(LedgerDocument Document, ArrayBufferWriter<byte> Json);
