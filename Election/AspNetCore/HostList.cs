using System.Net;

namespace AspireElection.AspNetCore;

/// <summary>An allowlist of host names, wildcard domains, IP addresses and IP ranges.</summary>
internal sealed class HostList
{
    /// <summary>Describes the accepted syntax of a host list, for error messages.</summary>
    public const string Allowed = "names, *.example.org, addresses or ranges such as 10.0.0.0/8, comma separated";

    public static readonly HostList None = new([], [], "");

    private readonly IReadOnlyList<string> _names;
    private readonly IReadOnlyList<IPNetwork> _ranges;
    private readonly string _text;

    private HostList(IReadOnlyList<string> names, IReadOnlyList<IPNetwork> ranges, string text)
    {
        _names = names;
        _ranges = ranges;
        _text = text;
    }

    /// <summary>Whether the allowlist is empty or contains only loopback hosts.</summary>
    public bool IsLoopbackOnly => _text.Length == 0 || _text.Split(',', StringSplitOptions.TrimEntries).All(IsLoopback);

    /// <summary>Parses a comma-separated list of hosts. Returns null if any item is invalid.</summary>
    public static HostList? Parse(string text)
    {
        var names = new List<string>();
        var ranges = new List<IPNetwork>();
        foreach (var item in text.Split(',', StringSplitOptions.TrimEntries))
        {
            if (IPNetwork.TryParse(item, out var range))
                ranges.Add(range);
            else if (ParseAddress(item) is { } address)
                ranges.Add(new IPNetwork(address, address.GetAddressBytes().Length * 8));
            else if (Uri.CheckHostName(
                item.StartsWith("*.", StringComparison.Ordinal) ? item[2..] : item) == UriHostNameType.Dns)
                names.Add(item);
            else
                return null;
        }

        return new(names, ranges, text);
    }

    /// <param name="host">The host as it appears in a URL, so an IPv6 address is in brackets.</param>
    public bool Contains(string host)
    {
        if (ParseAddress(host) is { } address)
            return _ranges.Any(range => range.Contains(address));
        return _names.Any(pattern => MatchesName(host, pattern));
    }

    public static bool IsLoopback(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase) ||
        (ParseAddress(host) is { } address && IPAddress.IsLoopback(address));

    public static bool IsLoopbackUrl(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var uri) && IsLoopback(uri.Host);

    /// <summary>
    /// Parses a host as an IP address, converting an IPv4-mapped IPv6 address to IPv4. Returns null for a host name.
    /// </summary>
    public static IPAddress? ParseAddress(string host)
    {
        if (Uri.CheckHostName(host) is not (UriHostNameType.IPv4 or UriHostNameType.IPv6))
            return null;
        if (!IPAddress.TryParse(host, out var address))
            return null;
        return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }

    /// <summary>Returns the text that the host list was parsed from.</summary>
    public override string ToString() => _text;

    private static bool MatchesName(string host, string pattern) => pattern.StartsWith('*')
        ? host.EndsWith(pattern[1..], StringComparison.OrdinalIgnoreCase)
        : host.Equals(pattern, StringComparison.OrdinalIgnoreCase);
}
