using System.Security.Cryptography;

namespace AspireElection.Dashboard.Access;

/// <summary>
/// Detects duplicate form submissions by a nonce. Without it, a double click would run a second failover test on the
/// new leader, for example making both the old and the new leader resign.
/// </summary>
internal sealed class FormNonces
{
    private const int Length = 32;
    private const int Capacity = 256;

    private readonly Lock _gate = new();
    private readonly Queue<string> _used = new();

    /// <summary>Creates the nonce for a form that is being rendered.</summary>
    public static string Create() => RandomNumberGenerator.GetHexString(Length, lowercase: true);

    /// <summary>Whether the text has the format of a nonce.</summary>
    public static bool IsWellFormed(string? text) => text is { Length: Length } && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Marks a nonce as used. Returns false if it was already used.</summary>
    public bool TryUse(string nonce)
    {
        lock (_gate)
        {
            if (_used.Contains(nonce))
                return false;
            _used.Enqueue(nonce);
            if (_used.Count > Capacity)
                _used.Dequeue();
            return true;
        }
    }
}
