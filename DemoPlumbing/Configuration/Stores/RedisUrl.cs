using System.Globalization;

namespace AspireElection.DemoPlumbing.Stores;

/// <summary>
/// Converts a Redis URL such as <c>redis://user:password@host:6379/0</c> to a StackExchange.Redis configuration string.
/// </summary>
internal static class RedisUrl
{
    /// <summary>
    /// Returns whether the text looks like a URL, valid or not. StackExchange.Redis would treat the whole URL as a host
    /// name and print it, including the password.
    /// </summary>
    public static bool IsUrl(string text) => text.Split(',')[0].Contains("://", StringComparison.Ordinal);

    /// <summary>Returns the StackExchange.Redis configuration string, or null if the Redis URL is invalid.</summary>
    public static string? Parse(string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("redis" or "rediss") ||
            url.Host.Length == 0 || url.Query.Length > 0)
            return null;
        var options = new List<string>
        {
            $"{url.Host}:{(url.Port > 0 ? url.Port : 6379).ToString(CultureInfo.InvariantCulture)}",
        };
        var user = url.UserInfo.Split(':', 2);
        if (user[0].Length > 0)
            options.Add($"user={Uri.UnescapeDataString(user[0])}");
        if (user.Length == 2)
            options.Add($"password={Uri.UnescapeDataString(user[1])}");
        if (url.Scheme == "rediss")
            options.Add("ssl=true");
        if (url.AbsolutePath.Trim('/') is { Length: > 0 } database)
        {
            if (!int.TryParse(database, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                return null;
            options.Add($"defaultDatabase={number.ToString(CultureInfo.InvariantCulture)}");
        }

        // Options are separated by commas, and the format cannot escape a comma within a value.
        return options.Exists(w => w.Contains(',', StringComparison.Ordinal)) ? null : string.Join(',', options);
    }
}
