namespace AspireElection.Dashboard;

/// <summary>
/// Adds the security headers to the election page, which may load only its own assets and submit forms only to itself.
/// </summary>
internal static class PageSecurity
{
    private const string Policy =
        "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; connect-src 'self'; " +
        "base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

    public static void SecurePage(this IEndpointConventionBuilder group, PageSettings settings) => group.Add(endpoint =>
    {
        // With "no-referrer", a browser sends "Origin: null" with a form, which a page with a policy must reject. The
        // standalone page needs "no-referrer", because the address of its admin link contains a token.
        var referrerPolicy = settings.Policy is null ? "no-referrer" : "same-origin";
        var next = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = http =>
        {
            var headers = http.Response.Headers;
            headers.ContentSecurityPolicy = Policy;
            headers.XContentTypeOptions = "nosniff";
            headers["Referrer-Policy"] = referrerPolicy;
            headers.CacheControl = "no-cache";
            return next(http);
        };
    });
}
