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
/// Documents are flushed to disk and stay small, because they hold only job states and bounded logs. Changes that
/// arrive during a flush are batched into the next one, so fifty jobs cost little more than one.
/// </para>
/// </remarks>
internal sealed class LedgerFiles(string path, StoreFolder folder, TimeProvider clock)
{
    private const string FenceExtension = ".fence";
    private const string DocumentExtension = ".ledger";

    /// <summary>
    /// A ledger read has to be repeated only when the term changes during it, so few attempts are needed.
    /// </summary>
    private const int MaxReadAttempts = 10;

    /// <summary>How long a canceled write is still awaited, so that only a stalled disk leaves one behind.</summary>
    private static readonly TimeSpan AbandonDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly List<(Term Term, Action<LedgerDocument> Change, TaskCompletionSource Written)> _pending = [];
    private Task? _writing;
    private bool _isClosed;

    public LedgerDocument Read()
    {
        for (var attempt = 1; ; attempt++)
        {
            var newest = Names(DocumentExtension).OrderByDescending(name => name.Token).FirstOrDefault();
            if (newest == default)
                return new LedgerDocument([], []);
            if (SharedFile.TryRead(FileOf(newest, DocumentExtension)) is { } text)
                return Parse(newest, text);
            if (attempt == MaxReadAttempts)
                throw new IOException($"The ledger file in '{path}' was repeatedly deleted while it was being read.");
        }
    }

    /// <summary>Applies a change to the ledger. The task completes when the change has been flushed to disk.</summary>
    public async Task WriteAsync(Term term, Action<LedgerDocument> change, CancellationToken cancellationToken)
    {
        var written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_pending)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(FileStore));
            _pending.Add((term, change, written));
            _writing ??= DetachedTask.Start(() => Task.Run(WritePendingAsync));
        }

        await written.Task.CompletesWithinAsync(Timeout.InfiniteTimeSpan, clock, cancellationToken);
        try
        {
            await new ValueTask(written.Task).WithTimeout(AbandonDelay, clock, CancellationToken.None);
        }
        catch (TimeoutException) when (cancellationToken.IsCancellationRequested)
        {
            // Abandoned changes must not accumulate for as long as the disk stalls.
            lock (_pending)
                _pending.RemoveAll(w => w.Written == written);
            throw new OperationCanceledException(cancellationToken);
        }
    }

    /// <summary>Refuses further changes. The task completes when the pending ones have been flushed.</summary>
    public Task CloseAsync()
    {
        lock (_pending)
        {
            _isClosed = true;
            return _writing ?? Task.CompletedTask;
        }
    }

    private Task WritePendingAsync()
    {
        while (true)
        {
            List<(Term Term, Action<LedgerDocument> Change, TaskCompletionSource Written)> batch;
            lock (_pending)
            {
                // Batch ledger writes by term, because an older term may still be writing and each term is fenced
                // separately.
                batch = [.. _pending.Where(w => w.Term == _pending[0].Term)];
                if (batch.Count == 0)
                {
                    _writing = null;
                    return Task.CompletedTask;
                }

                _pending.RemoveAll(batch.Contains);
            }

            try
            {
                folder.Use(() =>
                {
                    Write(batch[0].Term, document => batch.ForEach(w => w.Change(document)));
                    return true;
                });
                batch.ForEach(w => w.Written.SetResult());
            }
            catch (Exception exception)
            {
                batch.ForEach(w => w.Written.SetException(exception));
            }
        }
    }

    private void Write(Term term, Action<LedgerDocument> change)
    {
        lock (_gate)
        {
            var own = (term.Token, Holder: StoreFolder.Digest(term.Candidate.ToString(), 16));
            ThrowIfFenced(term, own);
            var isFirstWrite = !File.Exists(FileOf(own, DocumentExtension));
            if (isFirstWrite)
                CreateFence(term, own);
            var document = Read();
            change(document);
            folder.Replace(
                FileOf(own, DocumentExtension),
                JsonSerializer.Serialize(document, FileJson.Default.LedgerDocument),
                durable: true);
            ThrowIfFenced(term, own);
            if (isFirstWrite)
                RemoveBelow(own.Token);
        }
    }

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

    private LedgerDocument Parse((long Token, string Holder) name, string text)
    {
        try
        {
            return JsonSerializer.Deserialize(text, FileJson.Default.LedgerDocument)!;
        }
        catch (JsonException exception)
        {
            // A corrupt ledger must not be treated as empty, because jobs would run a second time.
            throw new IOException(
                $"The ledger '{FileOf(name, DocumentExtension)}' is damaged: {exception.Message}", exception);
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
}
