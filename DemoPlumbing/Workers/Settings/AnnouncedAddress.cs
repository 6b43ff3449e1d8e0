using System.Net;

namespace AspireElection.Workers.Settings;

/// <summary>The configured address at which other nodes reach this node.</summary>
/// <param name="Host">A host name or IP address. An IPv6 address is in brackets.</param>
/// <param name="Port">The port, or null to use the port that the node listens on.</param>
internal readonly record struct AnnouncedAddress(string Host, int? Port)
{
    private const string Scheme = "http://";

    /// <summary>Parses an address. Returns null if it is invalid or clients cannot connect to it.</summary>
    public static AnnouncedAddress? Parse(string text)
    {
        var isUrl = text.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase);
        // Kubernetes passes a pod's IPv6 address without brackets.
        var isBare =
            !text.StartsWith('[') && text.Contains(':', StringComparison.Ordinal) && IPAddress.TryParse(text, out _);
        var url = isUrl ? text : isBare ? $"{Scheme}[{text}]" : Scheme + text;
        if (!Uri.TryCreate(url, UriKind.Absolute, out var uri) || uri.PathAndQuery != "/" || uri.UserInfo.Length > 0
            || uri.Fragment.Length > 0
            || uri.Port == 0 || uri.Host is "0.0.0.0" or "[::]")
        {
            return null;
        }

        return new(uri.Host, isUrl || url.EndsWith($":{uri.Port}", StringComparison.Ordinal) ? uri.Port : null);
    }
}
