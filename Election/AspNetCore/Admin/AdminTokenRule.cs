namespace AspireElection.AspNetCore.Admin;

/// <summary>Validates admin tokens, which authorize failover tests.</summary>
internal static class AdminTokenRule
{
    public const int MinLength = 16;

    /// <summary>
    /// Returns an error message that does not contain the admin token, or null if the token is valid.
    /// </summary>
    /// <param name="setting">The name of the setting that holds the admin token.</param>
    /// <param name="token">The admin token to validate.</param>
    /// <param name="isSentInHeader">
    /// Whether the admin token is sent in an HTTP header, which drops leading and trailing whitespace.
    /// </param>
    public static string? Validate(string setting, string token, bool isSentInHeader)
    {
        if (token.Length < MinLength)
            return $"{setting} has {token.Length} characters; allowed: at least {MinLength}";
        if (token.Any(c => c is < ' ' or > '~'))
        {
            return $"{setting} contains a character that is not printable ASCII; allowed: letters, digits, " +
                "punctuation and spaces";
        }

        if (isSentInHeader && token != token.Trim())
            return $"{setting} has leading or trailing whitespace; remove it";
        return null;
    }
}
