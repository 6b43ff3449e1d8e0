using System.Diagnostics.CodeAnalysis;
using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard;
using Microsoft.AspNetCore.Authorization;

namespace AspireElection.Hosting;

/// <summary>Extension methods that add the admin API to an ASP.NET Core application.</summary>
public static class ElectionAdminExtensions
{
    /// <summary>
    /// Maps the admin API for each election of this host: <c>app.MapElectionAdmin("/election", "admins")</c>. Any
    /// replica serves <c>GET {election}/jobs</c> and <c>POST {election}/jobs/{job}/pause</c>, <c>resume</c> and
    /// <c>run</c>. Only the leader accepts <c>POST {election}/resign</c>.
    /// </summary>
    /// <remarks>
    /// A command that a browser sends on behalf of another origin is rejected with 403, so the API is safe under cookie
    /// authentication and needs no anti-forgery token.
    /// </remarks>
    /// <param name="app">The application to add the admin API to.</param>
    /// <param name="pattern">The route prefix, which may be the same as that of the election page.</param>
    /// <param name="policy">The name of the authorization policy that every request must satisfy.</param>
    /// <returns>The route group of the admin API, to which further conventions can be added.</returns>
    /// <exception cref="ArgumentException"><paramref name="policy"/> is null, empty or white space.</exception>
    /// <exception cref="InvalidOperationException">No election is registered with the host.</exception>
    public static RouteGroupBuilder MapElectionAdmin(
        this IEndpointRouteBuilder app, [StringSyntax("Route")] string pattern, string policy)
    {
        ArgumentNullException.ThrowIfNull(app);
        ArgumentNullException.ThrowIfNull(pattern);
        ArgumentException.ThrowIfNullOrWhiteSpace(policy);
        if (app.ServiceProvider.GetService<Elections>() is not { Candidates.Count: > 0 })
            throw new InvalidOperationException(
                $"The admin API requires an election. Call {nameof(ElectionHostExtensions.AddElection)} first.");

        // A script that follows a redirect to the sign-in page would mistake that page's 200 for success.
        var group = app.MapGroup(pattern).RequireAuthorization(policy).DisableCookieRedirect();
        // The middleware merges the policy's schemes with those of an enclosing group, so it is also evaluated alone.
        group.MapGroup("/{name}")
            .AddEndpointFilter(async (context, next) =>
                context.HttpContext.GetEndpoint()?.Metadata.GetMetadata<IAllowAnonymous>() is not null ||
                await PageAuthorization.SatisfiesAsync(context.HttpContext, policy)
                    ? await next(context)
                    : AdminCommands.Respond(StatusCodes.Status403Forbidden, "the user does not satisfy the policy"))
            .AddEndpointFilter(RejectCrossOriginAsync)
            .MapOperatorCommands();
        return group;
    }

    private static ValueTask<object?> RejectCrossOriginAsync(
        EndpointFilterInvocationContext context, EndpointFilterDelegate next) =>
        context.HttpContext.Request is var request
        && !HttpMethods.IsGet(request.Method)
        && RequestOrigin.IsCrossOrigin(request)
            ? ValueTask.FromResult<object?>(
                AdminCommands.Respond(StatusCodes.Status403Forbidden, "commands from another origin are not allowed"))
            : next(context);
}
