using System.Security.Claims;
using AspireElection.Hosting;
using AspireElection.Telemetry;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;

namespace AspireElection.Dashboard;

/// <summary>Applies the application's authorization to an embedded election page.</summary>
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
        var services = http.RequestServices;
        var policy = (await AuthorizationPolicy.CombineAsync(
            services.GetRequiredService<IAuthorizationPolicyProvider>(), [new AuthorizeAttribute(policyName)]))!;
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

    /// <summary>Logs a warning if anyone can read the page, except in Development.</summary>
    public static void WarnIfOpen(this RouteGroupBuilder page, IServiceProvider services)
    {
        if (services.GetService<IHostEnvironment>()?.IsDevelopment() == true)
            return;
        var marker = new object();
        page.WithMetadata(marker);
        // The application adds its conventions after mapping the page, possibly to an enclosing group.
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(() => _ = CheckAsync());

        async Task CheckAsync()
        {
            var root = services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
                .FirstOrDefault(endpoint => endpoint.Metadata.Contains(marker));
            if (root is not null && await IsOpenAsync(root.Metadata, services))
                ElectionLog.PageIsOpen(CandidateFactory.CreateLogger(services), root.RoutePattern.RawText);
        }
    }

    private static async Task<bool> IsOpenAsync(EndpointMetadataCollection metadata, IServiceProvider services) =>
        metadata.GetMetadata<IAllowAnonymous>() is not null ||
        (!metadata.Any(item => item is IAuthorizeData or AuthorizationPolicy or IAuthorizationRequirementData) &&
            (services.GetService<IAuthorizationPolicyProvider>() is not { } policies ||
                await policies.GetFallbackPolicyAsync() is null));
}
