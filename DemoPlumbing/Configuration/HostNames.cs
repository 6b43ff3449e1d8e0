using Microsoft.Extensions.Primitives;

namespace AspireElection.DemoPlumbing;

/// <summary>Guards against DNS rebinding, in which another site points its own host name at this server.</summary>
internal static class HostNames
{
    /// <summary>Refuses other host names than the given ones. The attack needs a name, so addresses pass.</summary>
    /// <param name="app">The application.</param>
    /// <param name="variable">The setting with the comma-separated names.</param>
    /// <param name="isExempt">Whether a request passes with any name.</param>
    public static void UseHostNames(this WebApplication app, string variable, Func<HttpRequest, bool>? isExempt = null)
    {
        StringSegment[] names = ["localhost", "*.localhost", .. app.Configuration.GetList(variable).Select(Validate)];
        app.Use((http, next) =>
        {
            var host = http.Request.Host;
            var isAddress = Uri.CheckHostName(host.Host) is UriHostNameType.IPv4 or UriHostNameType.IPv6;
            if (isAddress || isExempt?.Invoke(http.Request) == true || HostString.MatchesAny(host.Host, names))
                return next(http);

            http.Response.StatusCode = StatusCodes.Status400BadRequest;
            return http.Response.WriteAsync($"This host name is not allowed; add it to {variable}.\n");
        });

        string Validate(string name) =>
            Uri.CheckHostName(name.StartsWith("*.", StringComparison.Ordinal) ? name[2..] : name)
                is not UriHostNameType.Unknown
                ? name
                : throw ExitCodes.InvalidSettings(
                    $"{variable} has '{Flags.Redact(name)}'; allowed: comma-separated names, or *.example.org");
    }
}
