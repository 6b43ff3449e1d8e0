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
        if (services.GetService<IHostEnvironment>()?.IsDevelopment() == true)
            return;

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
            endpoint.RequestDelegate = http => RequireFallbackPolicyAsync(http, next);
        });
    }

    private static bool HasAuthorization(IEnumerable<object> metadata) => metadata.Any(item =>
        item is IAllowAnonymous or IAuthorizeData or AuthorizationPolicy or IAuthorizationRequirementData);

    private static async Task RequireFallbackPolicyAsync(HttpContext http, RequestDelegate next)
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

        await Results.Text(Undecided, statusCode: StatusCodes.Status403Forbidden).ExecuteAsync(http);
    }
}
