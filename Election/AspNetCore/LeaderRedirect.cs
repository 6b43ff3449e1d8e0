namespace AspireElection.AspNetCore;

/// <summary>Decides whether a follower may redirect a request to the leader.</summary>
internal static class LeaderRedirect
{
    /// <summary>
    /// Rejects redirects that are unsafe behind a proxy: to a loopback address, which would be a remote client's own
    /// machine, and from HTTPS to HTTP.
    /// </summary>
    public static bool IsSafeTarget(Uri leader, HttpRequest request) =>
        (!Loopback.Contains(leader.Host) || Loopback.Contains(request.Host.Host)) &&
        (!request.IsHttps || leader.Scheme == Uri.UriSchemeHttps);

    /// <summary>Whether the client would follow without its credentials, so that the leader sees a guest.</summary>
    public static bool DropsCredentials(Uri leader, HttpRequest request)
    {
        var headers = request.Headers;
        if (headers.Authorization.Count > 0)
            return true;
        if (headers.Cookie.Count == 0)
            return false;

        // Cookies are valid on every port of their host, but by default a script sends them only to its own origin.
        var isFromScript = headers["Sec-Fetch-Mode"] == "cors" && headers["Sec-Fetch-Site"] == "same-origin";
        return isFromScript || !leader.Host.Equals(GetRequestedHost(request), StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Returns the host that the client has addressed, which a proxy may have replaced.</summary>
    private static string GetRequestedHost(HttpRequest request) =>
        request.Headers.GetCommaSeparatedValues("X-Forwarded-Host") is [var original, ..]
            ? new HostString(original).Host
            : request.Host.Host;
}
