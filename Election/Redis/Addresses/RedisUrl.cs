using System.Globalization;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Reads a URL such as <c>redis://user:password@host:6379/0</c>, which the client takes for a host.</summary>
public static class RedisUrl
{
    private const int DefaultPort = 6379;

    /// <summary>
    /// Returns the StackExchange.Redis connection string for a <c>redis://</c> or <c>rediss://</c> URL. A string that
    /// already has the client's format is returned unchanged.
    /// </summary>
    /// <param name="value">A URL or a StackExchange.Redis connection string.</param>
    /// <returns>A connection string for the application's own client.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="value"/> is null.</exception>
    /// <exception cref="FormatException">The value is invalid. The message does not quote it.</exception>
    public static string ToConnectionString(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        if (new RedisConnectionString(value, setting: "").Problem is { } problem)
        {
            throw new FormatException(
                $"The Redis connection string {problem}; expected {RedisConnectionString.Formats}.");
        }

        if (Parse(value) is not { } url)
            return value;

        if ($"{url.User}{url.Password}".Contains(','))
        {
            throw new FormatException(
                "The Redis URL has a comma in its user or password, which StackExchange.Redis's connection strings " +
                "cannot express; choose another password.");
        }

        return url.ToString(includePassword: true);
    }

    /// <summary>Whether the text starts like a URL, valid or not.</summary>
    internal static bool IsUrl(string text) => text.Split(',', '=')[0].Contains("://", StringComparison.Ordinal);

    /// <summary>Returns null if the text is not a valid Redis URL.</summary>
    internal static ConfigurationOptions? Parse(string text)
    {
        if (!Uri.TryCreate(text.Trim(), UriKind.Absolute, out var url) || url.Scheme is not ("redis" or "rediss"))
            return null;

        // An unescaped ? or # in a password ends the authority early, and a part of the password becomes the host.
        var hasSuffix = url.Query.Length > 0 || url.Fragment.Length > 0;
        if (hasSuffix || url.Host.Length == 0)
            return null;

        var options = new ConfigurationOptions();
        options.EndPoints.Add(url.DnsSafeHost, url.Port > 0 ? url.Port : DefaultPort);
        if (url.Scheme == "rediss")
            options.Ssl = true;

        var login = url.UserInfo.Split(':', 2);
        if (login[0].Length > 0)
            options.User = Uri.UnescapeDataString(login[0]);
        if (login.Length == 2)
            options.Password = Uri.UnescapeDataString(login[1]);

        var path = url.AbsolutePath.Trim('/');
        if (path.Length == 0)
            return options;
        if (!int.TryParse(path, NumberStyles.None, CultureInfo.InvariantCulture, out var database))
            return null;

        options.DefaultDatabase = database;
        return options;
    }
}
