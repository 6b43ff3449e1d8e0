using System.IO.Compression;
using System.Text.Json;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>The stored form of an election's ledger: its contents and the latest term that wrote to it.</summary>
internal sealed record LedgerText(int Version, long Token, CandidateId Holder, LedgerDocument Document)
{
    public const int Known = 1;

    /// <summary>
    /// Whether a term is stale: a higher token has written, or the same token with a different holder.
    /// </summary>
    public bool Refuses(Term term) => Token > term.Token || (Token == term.Token && Holder != term.Candidate);
}

/// <summary>
/// Stores the ledger as one compressed annotation on a Lease that has no holder. Every write replaces the whole
/// annotation, on condition that it has not changed since it was read.
/// </summary>
internal sealed class LedgerLease(LeaseApi api, string election)
{
    private const string Annotation = "aspire-election/ledger";

    /// <summary>Kubernetes allows 262,144 bytes of annotations, including their names.</summary>
    private const int Longest = 260_000;

    /// <summary>Guards against a decompression bomb written by another client.</summary>
    private const int MostUnpacked = 16 * 1024 * 1024;

    /// <summary>An attempt fails only if it conflicts with another node's write.</summary>
    private const int MostRounds = 100;

    private readonly string _name = LeaseNames.Ledger(election);
    private readonly SemaphoreSlim _turn = new(1);
    private V1Lease? _newest;

    public async ValueTask<LedgerDocument> ReadAsync(CancellationToken cancellationToken) => Parse(await LookAsync(cancellationToken))?.Document ?? new([], []);

    public async ValueTask WriteAsync(Term term, Action<LedgerDocument> change, bool repeatable, CancellationToken cancellationToken)
    {
        // Writes from this process are serialized, because they would only conflict with each other.
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var lease = _newest ?? await LookAsync(cancellationToken);
            for (var round = 1; round <= MostRounds; round++)
            {
                var before = Parse(lease);
                if (before?.Refuses(term) == true)
                    throw new StaleTermException(term);
                var document = before?.Document ?? new LedgerDocument([], []);
                change(document);
                if (await ReplaceAsync(lease, new LedgerText(LedgerText.Known, term.Token, term.Candidate, document), repeatable, cancellationToken) is { } written)
                {
                    _newest = written;
                    return;
                }

                lease = await LookAsync(cancellationToken);
            }
        }
        catch
        {
            // The cached Lease may be stale: this write may have been applied, or another term may have written.
            _newest = null;
            throw;
        }
        finally
        {
            _turn.Release();
        }

        throw new StoreUnavailableException(
            $"kubernetes: a write to the ledger of election '{term.Election}' conflicted {MostRounds} times; check what else writes to it");
    }

    private ValueTask<V1Lease?> ReplaceAsync(V1Lease? before, LedgerText ledger, bool repeatable, CancellationToken cancellationToken)
    {
        var annotations = new Dictionary<string, string> { [Annotation] = Compress(ledger) };
        return before is null
            ? api.CreateAsync(_name, annotations, new V1LeaseSpec(), RequestBound.Longest, cancellationToken, repeatable)
            : api.PatchAsync(_name, Patches.Of(annotations!, before.Metadata.ResourceVersion), RequestBound.Longest, cancellationToken, repeatable);
    }

    private async ValueTask<V1Lease?> LookAsync(CancellationToken cancellationToken) =>
        (await api.LookAsync(_name, RequestBound.Longest, cancellationToken)).Lease;

    private static string Compress(LedgerText ledger)
    {
        using var packed = new MemoryStream();
        using (var pack = new BrotliStream(packed, CompressionLevel.Fastest, leaveOpen: true))
            JsonSerializer.Serialize(pack, ledger, LeaseJson.Default.LedgerText);
        var text = Convert.ToBase64String(packed.GetBuffer(), 0, (int)packed.Length);
        return text.Length <= Longest
            ? text
            : throw new ArgumentException($"In Kubernetes, the compressed ledger of an election is limited to {Longest:N0} characters, but this write would make it {text.Length:N0}; store less data in it.");
    }

    private static ReadOnlySpan<byte> Unpack(string text)
    {
        using var unpack = new BrotliStream(new MemoryStream(Convert.FromBase64String(text)), CompressionMode.Decompress);
        var unpacked = new byte[64 * 1024];
        for (var length = 0; ;)
        {
            var read = unpack.Read(unpacked, length, unpacked.Length - length);
            if (read == 0)
                return unpacked.AsSpan(0, length);
            length += read;
            if (length == MostUnpacked)
                throw new InvalidDataException("it is too large when decompressed");
            if (length == unpacked.Length)
                Array.Resize(ref unpacked, length * 2);
        }
    }

    private LedgerText? Parse(V1Lease? lease)
    {
        if (lease?.Metadata.Annotations is not { } annotations || !annotations.TryGetValue(Annotation, out var text))
            return null;
        try
        {
            if (JsonSerializer.Deserialize(Unpack(text), LeaseJson.Default.LedgerText) is { Version: LedgerText.Known } ledger)
                return ledger;
            throw new JsonException("it was written by a newer version");
        }
        catch (Exception damage) when (damage is JsonException or FormatException or InvalidDataException or InvalidOperationException)
        {
            // An unreadable ledger must never be treated as empty, because jobs would run a second time.
            throw new StoreUnavailableException($"kubernetes: the ledger in the Lease {_name} cannot be read ({damage.Message}); delete that Lease to start with an empty ledger", damage);
        }
    }
}
