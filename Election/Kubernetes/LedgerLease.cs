using System.IO.Compression;
using System.Text.Json;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Everything that was written under an election, and the newest term that wrote.</summary>
internal sealed record LedgerText(int Version, long Token, CandidateId Holder, LedgerDocument Document)
{
    public const int Known = 1;

    /// <summary>Whether a term may not write any more: a newer one has, or an equal one of another holder.</summary>
    public bool Refuses(Term term) => Token > term.Token || (Token == term.Token && Holder != term.Candidate);
}

/// <summary>What leaders write down: one compressed annotation of a Lease that nobody holds, replaced as a whole while it is as it was read.</summary>
internal sealed class LedgerLease(LeaseApi api, string election)
{
    private const string Annotation = "aspire-election/ledger";

    /// <summary>Kubernetes takes 262,144 bytes of annotations with their names.</summary>
    private const int Longest = 260_000;

    /// <summary>Somebody else may have written what grows without end.</summary>
    private const int MostUnpacked = 16 * 1024 * 1024;

    /// <summary>Each round that fails was overtaken by a write of somebody else.</summary>
    private const int MostRounds = 100;

    private readonly string _name = LeaseNames.Ledger(election);
    private readonly SemaphoreSlim _turn = new(1);
    private V1Lease? _newest;

    public async ValueTask<LedgerDocument> ReadAsync(CancellationToken cancellationToken) => Parse(await LookAsync(cancellationToken))?.Document ?? new([], []);

    public async ValueTask WriteAsync(Term term, Action<LedgerDocument> change, bool repeatable, CancellationToken cancellationToken)
    {
        // Those of one process one after another: they would only overtake each other.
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
            // It may have been written, or be another's by now.
            _newest = null;
            throw;
        }
        finally
        {
            _turn.Release();
        }

        throw new StoreUnavailableException(
            $"kubernetes: a write under election '{term.Election}' was overtaken {MostRounds} times; look who else writes there");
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
            : throw new ArgumentException($"The ledger of an election may have {Longest:N0} characters in Kubernetes when it is compressed, and would have {text.Length:N0}; keep less in it.");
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
                throw new InvalidDataException("it is too long");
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
            throw new JsonException("a newer version wrote it");
        }
        catch (Exception damage) when (damage is JsonException or FormatException or InvalidDataException or InvalidOperationException)
        {
            // Never taken for an empty ledger: jobs would run a second time.
            throw new StoreUnavailableException($"kubernetes: the ledger in the Lease {_name} cannot be read ({damage.Message}); delete that Lease to begin anew", damage);
        }
    }
}
