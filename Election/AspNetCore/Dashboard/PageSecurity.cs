namespace AspireElection.Dashboard;

/// <summary>
/// Adds the security headers to the election page, which may load only its own assets and submit forms only to itself.
/// </summary>
internal static class PageSecurity
{
    private const string Policy =
        "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; connect-src 'self'; " +
        "base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

    public static void SecurePage(this IEndpointConventionBuilder group) => group.Add(endpoint =>
    {
        var next = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = http =>
        {
            var headers = http.Response.Headers;
            headers.ContentSecurityPolicy = Policy;
            headers.XContentTypeOptions = "nosniff";
            // With "no-referrer", a browser would send "Origin: null" with a form, which the page must reject.
            headers["Referrer-Policy"] = "same-origin";
            headers.CacheControl = "no-cache";
            return next(http);
        };
    });
}
