using System.Security.Cryptography;

namespace AspireElection.Dashboard.Drills;

/// <summary>
/// Detects duplicate form submissions by a nonce. Without it, a double click would run a second drill on the new
/// leader, for example making both the old and the new leader resign.
/// </summary>
internal sealed class SentForms
{
    private const int Length = 32;
    private const int Kept = 256;

    private readonly Lock _gate = new();
    private readonly Queue<string> _numbers = new();

    /// <summary>Creates the nonce for a form that is being rendered.</summary>
    public static string NewNumber() => RandomNumberGenerator.GetHexString(Length, lowercase: true);

    /// <summary>Whether the text has the format of a nonce.</summary>
    public static bool IsNumber(string? text) => text is { Length: Length } && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Marks a nonce as used. Returns false if it was already used.</summary>
    public bool TryTake(string number)
    {
        lock (_gate)
        {
            if (_numbers.Contains(number))
                return false;
            _numbers.Enqueue(number);
            if (_numbers.Count > Kept)
                _numbers.Dequeue();
            return true;
        }
    }
}
