using AspireElection.Dashboard.Access;
using AspireElection.Dashboard.Commands;
using Microsoft.AspNetCore.Authorization;

namespace AspireElection.Dashboard;

/// <summary>Decides who may read an election page, which shows errors, tenant keys and addresses.</summary>
internal static class PageReaders
{
    private const string Undecided =
        "The election page has no authorization, so it opens only in the Development environment. Add " +
        ".RequireAuthorization(\"policy\") to MapElectionDashboard, or .AllowAnonymous() if anyone who can reach " +
        "this application may read its job errors, partition keys and node addresses.\n";

    /// <summary>
    /// Outside Development, applies the commands' policy or else the fallback policy to each endpoint that has no
    /// authorization metadata. Without either policy, such an endpoint responds with 403.
    /// </summary>
    public static void RestrictReaders(this IEndpointConventionBuilder page, string? policy, IServiceProvider services)
    {
        if (services.GetService<IHostEnvironment>()?.IsDevelopment() != true)
            page.RequireReaders(policy, _ => false, Undecided);
    }

    /// <summary>
    /// In any environment, restricts a standalone page that other machines can reach in the same way, and also admits
    /// the browsers that have opened its admin link.
    /// </summary>
    public static void RestrictRemoteReaders(this RouteGroupBuilder page, string? policy, PageSettings settings)
    {
        if (!settings.IsPublic)
            return;

        var link = new ReaderLink(settings.Admin.Reader);
        page.MapGet(CommandEndpoints.AdminPath, link.Redeem).AllowAnonymous();
        page.RequireReaders(policy, link.Admits, ReaderLink.Refusal);
    }

    private static void RequireReaders(
        this IEndpointConventionBuilder page, string? policy, Func<HttpRequest, bool> admits, string refusal)
    {
        // The application adds its conventions after mapping the page, possibly to an enclosing group.
        page.Finally(endpoint =>
        {
            if (HasAuthorization(endpoint.Metadata))
                return;

            if (policy is not null)
            {
                endpoint.Metadata.Add(new AuthorizeAttribute(policy));
                return;
            }

            var next = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = http =>
                admits(http.Request) ? next(http) : RequireFallbackPolicyAsync(http, next, refusal);
        });
    }

    private static bool HasAuthorization(IEnumerable<object> metadata) => metadata.Any(item =>
        item is IAllowAnonymous or IAuthorizeData or AuthorizationPolicy or IAuthorizationRequirementData);

    private static async Task RequireFallbackPolicyAsync(HttpContext http, RequestDelegate next, string refusal)
    {
        // A final convention of the application runs after the page's, and may have added authorization.
        if (HasAuthorization(http.GetEndpoint()!.Metadata))
        {
            await next(http);
            return;
        }

        var policies = http.RequestServices.GetService<IAuthorizationPolicyProvider>();
        var fallback = policies is null ? null : await policies.GetFallbackPolicyAsync();
        // ASP.NET Core ignores the fallback policy without an error if the authorization middleware has not run.
        if (fallback is not null && await PageAuthorization.SatisfiesAsync(http, fallback))
        {
            await next(http);
            return;
        }

        await Results.Text(refusal, statusCode: StatusCodes.Status403Forbidden).ExecuteAsync(http);
    }
}
