namespace AspireElection.AspNetCore.Admin;

/// <summary>
/// Issues nonces for admin commands. Each nonce is valid for one command and expires after a short time.
/// </summary>
internal sealed class NonceStore(TimeProvider clock)
{
    private const int Capacity = 256;
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Queue<(string Number, long Until)> _issued = new();
    private readonly HashSet<string> _unused = [];

    public string Issue()
    {
        var nonce = CommandSignature.CreateNonce();
        lock (_gate)
        {
            Evict();
            _issued.Enqueue((nonce, clock.GetTimestamp() + (long)(Lifetime.TotalSeconds * clock.TimestampFrequency)));
            _unused.Add(nonce);
        }

        return nonce;
    }

    /// <summary>Consumes a nonce. Returns false if it was never issued, has expired or was already used.</summary>
    public bool TryConsume(string nonce)
    {
        lock (_gate)
        {
            Evict();
            return _unused.Remove(nonce);
        }
    }

    private void Evict()
    {
        while (_issued.TryPeek(out var oldest) && (_issued.Count >= Capacity || oldest.Until < clock.GetTimestamp()))
        {
            _issued.Dequeue();
            _unused.Remove(oldest.Number);
        }
    }
}
