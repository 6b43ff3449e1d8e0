using System.Globalization;
using System.Text.Json;
using AspireElection.Timing;

namespace AspireElection.Stores.Files;

/// <summary>The ledger of one election, stored as one complete document per term that has written.</summary>
/// <remarks>
/// <para>
/// Readers use the ledger document with the highest fencing token. A term writes only its own document, so it can never
/// overwrite a newer term's data. Before its first write, a term (W1) creates its fence, an empty file named after its
/// token and holder, and (W2) copies the highest earlier document. Each write (V1) atomically replaces the term's
/// document and (V2) checks the fences. The write is refused if there is a newer fence, or one with the same token and
/// another holder.
/// </para>
/// <para>
/// An accepted write precedes the successor's fence (V2 before W1), so the successor copies it. A write after the
/// successor's first document is never read. A write between the fence and that document is refused even though the
/// successor may have copied it; its writer has been superseded and must stop either way.
/// </para>
/// <para>
/// Each write costs as much as the whole document, so <see cref="LedgerQuota"/> limits the application's values.
/// Changes that arrive during a flush are batched into the next one, so fifty jobs cost little more than one.
/// </para>
/// </remarks>
internal sealed class LedgerFiles(string path, StoreFolder folder, TimeProvider clock)
{
    private const string FenceExtension = ".fence";
    private const string DocumentExtension = ".ledger";

    /// <summary>Only the quota applies it. Job states are never refused, and a larger ledger stays usable.</summary>
    private const int SizeLimit = 2 * 1024 * 1024;

    /// <summary>
    /// A ledger read has to be repeated only when the term changes during it, so few attempts are needed.
    /// </summary>
    private const int MaxReadAttempts = 10;

    /// <summary>How long a canceled write is still awaited, so that only a stalled disk leaves one behind.</summary>
    private static readonly TimeSpan AbandonDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly DocumentCache _cache = new();
    private bool _isClosed;

    /// <summary>It is only used under <see cref="_gate"/>.</summary>
    private WriteBatcher Writes =>
        field ??= new((writes, _) => Task.Run(() => folder.Run(() => Commit(writes)).AsTask(), CancellationToken.None));

    /// <param name="query">Extracts a result that does not refer to the document.</param>
    public T Read<T>(Func<LedgerDocument, T> query) =>
        FindNewest() is { } newest && _cache.TryQuery(newest, query, out var result) ? result : query(Load().Document);

    /// <summary>Applies a change to the ledger. The task completes when the change has been flushed to disk.</summary>
    public async Task WriteAsync(LedgerWrite write, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var abandon = new CancellationTokenSource();
        Task written;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(FileStore));
            written = Writes.WriteAsync(write, abandon.Token);
        }

        await written.CompletesWithinAsync(Timeout.InfiniteTimeSpan, clock, cancellationToken);
        try
        {
            await new ValueTask(written).WithTimeout(AbandonDelay, clock, CancellationToken.None);
        }
        catch (TimeoutException) when (cancellationToken.IsCancellationRequested)
        {
            // Abandoned changes must not accumulate for as long as the disk stalls.
            await abandon.CancelAsync();
            throw new OperationCanceledException(cancellationToken);
        }
    }

    /// <summary>Frees the memory that only speeds up the holder's calls.</summary>
    public void ForgetDocument() => _cache.Set(null);

    /// <summary>Refuses further changes. The task completes when the pending ones have been flushed.</summary>
    public Task CloseAsync()
    {
        lock (_gate)
        {
            _isClosed = true;
            return Writes.Idle;
        }
    }

    private void Commit(IReadOnlyList<LedgerWrite> writes)
    {
        var term = writes[0].Term;
        var own = (term.Token, Holder: StoreFolder.Digest(term.Candidate.ToString(), 16));
        var file = FileOf(own, DocumentExtension);
        ThrowIfFenced(term, own);
        var isFirstWrite = !File.Exists(file);
        if (isFirstWrite)
            CreateFence(term, own);

        var cached = isFirstWrite ? null : _cache.Take(file);
        var (document, sizeBefore) = cached is null ? Load() : new(cached.Document, cached.Json.WrittenCount);
        foreach (var write in writes)
            write.ApplyTo(document);

        var json = cached?.Json ?? new();
        json.ResetWrittenCount();
        using (var writer = new Utf8JsonWriter(json))
            JsonSerializer.Serialize(writer, document, FileJson.Default.LedgerDocument);

        LedgerQuota.Enforce(writes, document, SizeLimit, () => json.WrittenCount, () => sizeBefore);
        folder.Replace(file, json.WrittenSpan, durable: true);
        ThrowIfFenced(term, own);
        _cache.Set(new(document, json));
        if (isFirstWrite)
            RemoveBelow(own.Token);
    }

    private StoredDocument Load()
    {
        for (var attempt = 1; ; attempt++)
        {
            if (FindNewest() is not { } newest)
                return new(new([], []), 0);
            if (SharedFile.TryRead(newest) is { } text)
                return new(Parse(newest, text), text.Length);
            if (attempt == MaxReadAttempts)
                throw new IOException($"The ledger file in '{path}' was repeatedly deleted while it was being read.");
        }
    }

    private string? FindNewest() => Names(DocumentExtension)
        .OrderByDescending(name => name.Token)
        .Select(name => FileOf(name, DocumentExtension))
        .FirstOrDefault();

    private void CreateFence(Term term, (long Token, string Holder) own)
    {
        Directory.CreateDirectory(path);
        var fence = FileOf(own, FenceExtension);
        SharedFile.Retry(() =>
            File.OpenHandle(fence, FileMode.OpenOrCreate, FileAccess.Write, SharedFile.Unrestricted).Dispose());
        try
        {
            ThrowIfFenced(term, own);
        }
        catch (StaleTermException)
        {
            // If two holders of the same fencing token are both refused, their fence files must not block each other
            // forever.
            SharedFile.Delete(fence);
            throw;
        }
    }

    private void ThrowIfFenced(Term term, (long Token, string Holder) own)
    {
        foreach (var other in Names(FenceExtension).Concat(Names(DocumentExtension)))
        {
            if (other.Token > own.Token || (other.Token == own.Token && other.Holder != own.Holder))
                throw new StaleTermException(term);
        }
    }

    private void RemoveBelow(long token)
    {
        foreach (var extension in (string[])[DocumentExtension, FenceExtension])
        {
            foreach (var old in Names(extension).Where(name => name.Token < token))
                SharedFile.DeleteUnlessBusy(FileOf(old, extension));
        }
    }

    private static LedgerDocument Parse(string file, string text)
    {
        try
        {
            return JsonSerializer.Deserialize(text, FileJson.Default.LedgerDocument)!;
        }
        catch (JsonException exception)
        {
            // A corrupt ledger must not be treated as empty, because jobs would run a second time.
            throw new IOException($"The ledger '{file}' is damaged: {exception.Message}", exception);
        }
    }

    private IEnumerable<(long Token, string Holder)> Names(string extension)
    {
        foreach (var name in StoreFolder.Names(path, extension))
        {
            var parts = Path.GetFileNameWithoutExtension(name).Split('~');
            if (parts.Length == 2 &&
                long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var token))
                yield return (token, parts[1]);
        }
    }

    private string FileOf((long Token, string Holder) name, string extension) =>
        Path.Combine(path, string.Create(CultureInfo.InvariantCulture, $"{name.Token:D16}~{name.Holder}{extension}"));

    private readonly record struct StoredDocument(LedgerDocument Document, int Size);
}
