using System.Globalization;
using System.Text.Json;
using AspireElection.Timing;

namespace AspireElection.Stores.Files;

/// <summary>What the leaders of one election wrote: one whole document for each term that wrote.</summary>
/// <remarks>
/// <para>
/// Readers take the document of the highest token. A term writes only its own, so that an old one can never overwrite
/// what a newer wrote. A term begins to write by (W1) putting up its fence, an empty file with token and holder in its
/// name, and (W2) taking over the highest document below. Each write (V1) replaces the own document in one step and
/// (V2) looks for fences: there is a newer one, or the same token of another holder, and the write is refused.
/// </para>
/// <para>
/// A write that was not refused came before the successor's fence (V2 before W1), hence is part of what the
/// successor takes over. A write that comes after the successor's first document is never read. One that falls
/// between fence and document is refused, although the successor may have taken it over: its writer was overtaken in
/// the middle and must stop either way.
/// </para>
/// <para>
/// Documents are flushed to the disk, and stay small: job states and bounded logs. What is to be written while one is flushed goes into the
/// next one together: fifty jobs cost little more than one.
/// </para>
/// </remarks>
internal sealed class LedgerFiles(string path, StoreFolder folder)
{
    private const string FenceExtension = ".fence";
    private const string DocumentExtension = ".ledger";

    /// <summary>A reader is overtaken by a new term only as often as terms change.</summary>
    private const int ReadAttempts = 10;

    private readonly Lock _gate = new();
    private readonly List<(Term Term, Action<LedgerDocument> Change, TaskCompletionSource Written)> _waiting = [];
    private bool _writes;

    public LedgerDocument Read()
    {
        for (var attempt = 1; ; attempt++)
        {
            var newest = Names(DocumentExtension).OrderByDescending(name => name.Token).FirstOrDefault();
            if (newest == default)
                return new LedgerDocument([], []);
            if (SharedFile.TryRead(FileOf(newest, DocumentExtension)) is { } text)
                return Parse(newest, text);
            if (attempt == ReadAttempts)
                throw new IOException($"The ledger in '{path}' vanishes while it is read.");
        }
    }

    /// <summary>Ends when the change is on the disk.</summary>
    public Task WriteAsync(Term term, Action<LedgerDocument> change)
    {
        var written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_waiting)
        {
            _waiting.Add((term, change, written));
            if (_writes)
                return written.Task;
            _writes = true;
        }

        _ = Apart.Start(() => Task.Run(WriteWaitingAsync));
        return written.Task;
    }

    private Task WriteWaitingAsync()
    {
        while (true)
        {
            List<(Term Term, Action<LedgerDocument> Change, TaskCompletionSource Written)> together;
            lock (_waiting)
            {
                // An older term may still be writing beside the next one: each of them is refused or not for itself.
                together = [.. _waiting.Where(w => w.Term == _waiting[0].Term)];
                _writes = together.Count > 0;
                if (!_writes)
                    return Task.CompletedTask;
                _waiting.RemoveAll(together.Contains);
            }

            try
            {
                folder.Use(() =>
                {
                    Write(together[0].Term, document => together.ForEach(w => w.Change(document)));
                    return true;
                });
                together.ForEach(w => w.Written.SetResult());
            }
            catch (Exception refused)
            {
                together.ForEach(w => w.Written.SetException(refused));
            }
        }
    }

    private void Write(Term term, Action<LedgerDocument> change)
    {
        lock (_gate)
        {
            var own = (term.Token, Holder: StoreFolder.Digest(term.Candidate.ToString(), 16));
            Pass(term, own);
            var first = !File.Exists(FileOf(own, DocumentExtension));
            if (first)
                PutUpFence(term, own);
            var document = Read();
            change(document);
            folder.Replace(
                FileOf(own, DocumentExtension), JsonSerializer.Serialize(document, FileJson.Default.LedgerDocument), durable: true);
            Pass(term, own);
            if (first)
                RemoveBelow(own.Token);
        }
    }

    private void PutUpFence(Term term, (long Token, string Holder) own)
    {
        Directory.CreateDirectory(path);
        var fence = FileOf(own, FenceExtension);
        SharedFile.Retry(() => File.OpenHandle(fence, FileMode.OpenOrCreate, FileAccess.Write, SharedFile.Unrestricted).Dispose());
        try
        {
            Pass(term, own);
        }
        catch (StaleTermException)
        {
            // Of two holders of one token, both refused, none may keep the other out for ever.
            SharedFile.Delete(fence);
            throw;
        }
    }

    private void Pass(Term term, (long Token, string Holder) own)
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
        catch (JsonException damage)
        {
            // Never taken for an empty ledger: jobs would run a second time.
            throw new IOException($"The ledger '{FileOf(name, DocumentExtension)}' is damaged: {damage.Message}", damage);
        }
    }

    private IEnumerable<(long Token, string Holder)> Names(string extension)
    {
        foreach (var name in StoreFolder.Names(path, extension))
        {
            var parts = Path.GetFileNameWithoutExtension(name).Split('~');
            if (parts.Length == 2 && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var token))
                yield return (token, parts[1]);
        }
    }

    private string FileOf((long Token, string Holder) name, string extension) =>
        Path.Combine(path, string.Create(CultureInfo.InvariantCulture, $"{name.Token:D16}~{name.Holder}{extension}"));
}
