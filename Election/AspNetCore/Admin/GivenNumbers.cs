namespace AspireElection.AspNetCore.Admin;

/// <summary>
/// Issues nonces for admin commands. Each nonce is valid for one command and expires after a short time.
/// </summary>
internal sealed class GivenNumbers(TimeProvider clock)
{
    private const int Most = 256;
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Queue<(string Number, long Until)> _given = new();
    private readonly HashSet<string> _open = [];

    public string Next()
    {
        var number = DrillProof.NewNumber();
        lock (_gate)
        {
            Forget();
            _given.Enqueue((number, clock.GetTimestamp() + (long)(Lifetime.TotalSeconds * clock.TimestampFrequency)));
            _open.Add(number);
        }

        return number;
    }

    /// <summary>Consumes a nonce. Returns false if it was never issued, has expired or was already used.</summary>
    public bool TryTake(string number)
    {
        lock (_gate)
        {
            Forget();
            return _open.Remove(number);
        }
    }

    private void Forget()
    {
        while (_given.TryPeek(out var oldest) && (_given.Count >= Most || oldest.Until < clock.GetTimestamp()))
        {
            _given.Dequeue();
            _open.Remove(oldest.Number);
        }
    }
}
