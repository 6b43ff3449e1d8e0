using System.IO.Compression;
using System.Text.Json;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>The stored form of an election's ledger: its contents and the latest term that wrote to it.</summary>
internal sealed record LedgerText(int Version, long Token, CandidateId Holder, LedgerDocument Document)
{
    public const int CurrentVersion = 1;

    /// <summary>
    /// Makes every write a change. Otherwise the API server would keep the resource version, and an earlier write that
    /// has timed out could still be applied. A stored ledger may lack it.
    /// </summary>
    public long Writes { get; init; }

    /// <summary>
    /// Whether a term is stale: the ledger was written with a higher fencing token, or with the same token by a
    /// different holder.
    /// </summary>
    public bool Rejects(Term term) => Token > term.Token || (Token == term.Token && Holder != term.Candidate);
}

/// <summary>
/// Stores the ledger as one compressed annotation on a Lease that has no holder. Every write replaces the whole
/// annotation, on condition that it has not changed since it was read.
/// </summary>
internal sealed class LedgerLease(LeaseApi api, string election)
{
    private const string Annotation = "aspire-election/ledger";

    /// <summary>Kubernetes allows 262,144 bytes of annotations, including their names.</summary>
    private const int MaxCompressedLength = 260_000;

    /// <summary>Guards against a decompression bomb written by another client.</summary>
    private const int MaxDecompressedBytes = 16 * 1024 * 1024;

    /// <summary>The limit on write attempts. A write is retried only if it conflicts with another node's.</summary>
    private const int MaxAttempts = 100;

    private readonly string _name = LeaseNames.Ledger(election);
    private V1Lease? _latest;

    private WriteBatcher Writes => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(CommitAsync));

    public async ValueTask<LedgerDocument> ReadAsync(CancellationToken cancellationToken) =>
        Parse(await ReadLeaseAsync(cancellationToken))?.Document ?? new([], []);

    public Task WriteAsync(LedgerWrite write, CancellationToken cancellationToken) =>
        Writes.WriteAsync(write, cancellationToken);

    private async Task CommitAsync(IReadOnlyList<LedgerWrite> writes, CancellationToken cancellationToken)
    {
        var term = writes[0].Term;
        // A request with an append must not be repeated after its response was lost.
        var isIdempotent = writes.All(write => write.Kind != LedgerWriteKind.Append);
        try
        {
            var lease = _latest ?? await ReadLeaseAsync(cancellationToken);
            for (var attempt = 1; attempt <= MaxAttempts; attempt++)
            {
                var previous = Parse(lease);
                if (previous?.Rejects(term) == true)
                    throw new StaleTermException(term);
                var document = previous?.Document ?? new LedgerDocument([], []);
                foreach (var write in writes)
                    write.ApplyTo(document);

                var next = new LedgerText(LedgerText.CurrentVersion, term.Token, term.Candidate, document)
                {
                    Writes = (previous?.Writes ?? 0) + 1,
                };
                var text = Compress(next);
                LedgerQuota.Enforce(
                    writes,
                    document,
                    MaxCompressedLength,
                    () => text.Length,
                    () => Compress(next with { Document = Parse(lease)?.Document ?? new([], []) }).Length);

                if (await ReplaceAsync(lease, text, isIdempotent, cancellationToken) is { } replaced)
                {
                    _latest = replaced;
                    return;
                }

                lease = await ReadLeaseAsync(cancellationToken);
            }
        }
        catch
        {
            // The cached Lease may be stale: this write may have been applied, or another term may have written.
            _latest = null;
            throw;
        }

        throw new StoreUnavailableException(
            $"kubernetes: a write to the ledger of election '{term.Election}' conflicted {MaxAttempts} times; " +
            "check what else writes to it");
    }

    private ValueTask<V1Lease?> ReplaceAsync(
        V1Lease? previous, string text, bool isIdempotent, CancellationToken cancellationToken)
    {
        var annotations = new Dictionary<string, string> { [Annotation] = text };
        return previous is null
            ? api.CreateAsync(
                _name, annotations, new V1LeaseSpec(), RequestTimeout.Max, cancellationToken, isIdempotent)
            : api.PatchAsync(
                _name,
                Patches.Create(annotations!, previous.Metadata.ResourceVersion),
                RequestTimeout.Max,
                cancellationToken,
                isIdempotent);
    }

    private async ValueTask<V1Lease?> ReadLeaseAsync(CancellationToken cancellationToken) =>
        (await api.ReadAsync(_name, RequestTimeout.Max, cancellationToken)).Lease;

    private static string Compress(LedgerText ledger)
    {
        using var compressed = new MemoryStream();
        // The fastest level misses repetitions that are far apart, such as the same error in twenty runs.
        using (var compressor = new BrotliStream(compressed, CompressionLevel.Optimal, leaveOpen: true))
            JsonSerializer.Serialize(compressor, ledger, LeaseJson.Default.LedgerText);
        var text = Convert.ToBase64String(compressed.GetBuffer(), 0, (int)compressed.Length);
        return text.Length <= MaxCompressedLength
            ? text
            : throw new ArgumentException(
                $"In Kubernetes, the compressed ledger of an election is limited to {MaxCompressedLength:N0} " +
                $"characters, but this write would make it {text.Length:N0}; store less data in it.");
    }

    private static ReadOnlySpan<byte> Decompress(string text)
    {
        using var decompressor =
            new BrotliStream(new MemoryStream(Convert.FromBase64String(text)), CompressionMode.Decompress);
        var buffer = new byte[64 * 1024];
        for (var length = 0; ;)
        {
            var read = decompressor.Read(buffer, length, buffer.Length - length);
            if (read == 0)
                return buffer.AsSpan(0, length);
            length += read;
            if (length == MaxDecompressedBytes)
                throw new InvalidDataException("it is too large when decompressed");
            if (length == buffer.Length)
                Array.Resize(ref buffer, length * 2);
        }
    }

    private LedgerText? Parse(V1Lease? lease)
    {
        if (lease?.Metadata.Annotations is not { } annotations || !annotations.TryGetValue(Annotation, out var text))
            return null;
        try
        {
            if (JsonSerializer.Deserialize(Decompress(text), LeaseJson.Default.LedgerText)
                is { Version: LedgerText.CurrentVersion } ledger)
                return ledger;
            throw new JsonException("it was written by a newer version");
        }
        catch (Exception exception)
            when (exception is JsonException or FormatException or InvalidDataException or InvalidOperationException)
        {
            // An unreadable ledger must never be treated as empty, because jobs would run a second time.
            throw new StoreUnavailableException(
                $"kubernetes: the ledger in the Lease {_name} cannot be read ({exception.Message}); " +
                "delete that Lease to start with an empty ledger",
                exception);
        }
    }
}
