using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;

namespace AspireElection.Dashboard;

/// <summary>Applies the application's authorization to the election page.</summary>
internal static class PageAuthorization
{
    private static readonly object UserKey = new();

    /// <summary>Returns the user for whom the commands' policy was evaluated with its own schemes, or null.</summary>
    public static ClaimsPrincipal? GetAuthorizedUser(HttpContext http) => http.Items[UserKey] as ClaimsPrincipal;

    /// <summary>Evaluates a policy as the authorization middleware does, without challenging the caller.</summary>
    /// <remarks>
    /// The middleware would merge this policy with the one for viewing the page, and a user of either policy's
    /// authentication schemes could then satisfy both.
    /// </remarks>
    public static async Task<bool> SatisfiesAsync(HttpContext http, string policyName)
    {
        var policies = http.RequestServices.GetRequiredService<IAuthorizationPolicyProvider>();
        var policy = await AuthorizationPolicy.CombineAsync(policies, [new AuthorizeAttribute(policyName)]);
        return await SatisfiesAsync(http, policy!);
    }

    /// <inheritdoc cref="SatisfiesAsync(HttpContext, string)"/>
    public static async Task<bool> SatisfiesAsync(HttpContext http, AuthorizationPolicy policy)
    {
        var services = http.RequestServices;
        var evaluator = services.GetService<IPolicyEvaluator>()
            ?? new PolicyEvaluator(services.GetRequiredService<IAuthorizationService>());
        var viewer = http.User;
        try
        {
            var authentication = await evaluator.AuthenticateAsync(policy, http);
            http.Items[UserKey] = http.User;
            return (await evaluator.AuthorizeAsync(policy, authentication, http, resource: http)).Succeeded;
        }
        finally
        {
            http.User = viewer;
        }
    }
}
