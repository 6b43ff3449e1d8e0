namespace AspireElection.AspNetCore.Orders;

/// <summary>What a token has to be that opens drills.</summary>
internal static class AdminTokenRule
{
    public const int Shortest = 16;

    /// <summary>What is wrong with one, without showing it; null where nothing is.</summary>
    /// <param name="setting">Where it was given.</param>
    /// <param name="token">The secret.</param>
    /// <param name="ofWorkers">It is sent in a header, which loses blanks at its ends.</param>
    public static string? Problem(string setting, string token, bool ofWorkers) =>
        token.Length < Shortest ? $"{setting} has {token.Length} characters; allowed: at least {Shortest}"
        : token.Any(c => c is < ' ' or > '~') ? $"{setting} has a character that is none of printable ASCII; allowed: letters, digits, signs and spaces"
        : ofWorkers && token != token.Trim() ? $"{setting} begins or ends with a blank; allowed: blanks only within"
        : null;
}
