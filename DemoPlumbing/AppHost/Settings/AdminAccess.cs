using System.Security.Cryptography;

namespace AspireElection.AppHost;

/// <summary>
/// The admin tokens that authorize failover tests while the AppHost runs: one for the workers and one in the election
/// page's admin link. They come from the AppHost's environment, or are generated if unset.
/// </summary>
/// <remarks>
/// This class is not a C# record, because the generated <c>ToString</c> would print the admin tokens.
/// </remarks>
internal sealed class AdminAccess
{
    public const string WorkersVariable = "ELECTION_ADMIN_TOKEN";
    public const string PageVariable = "DASHBOARD_ADMIN_TOKEN";

    private volatile string _pageToken;
    private bool _hasStarted;

    private AdminAccess(string pageToken) => _pageToken = pageToken;

    /// <summary>The token of the page's current process.</summary>
    public string PageToken => _pageToken;

    /// <summary>Gives the election page its token, and the one that <c>WithElection</c> gave the workers.</summary>
    public static async Task<AdminAccess> GrantAsync(
        IResourceBuilder<DotnetProjectResource> page, IResourceBuilder<DotnetProjectResource> worker)
    {
        var builder = page.ApplicationBuilder;
        var name = worker.Resource.Name;
        if (!builder.TryCreateResourceBuilder<ParameterResource>($"{name}-election-token", out var parameter))
            throw new DistributedApplicationException($"{name}: the failover tests need WithElection on this project");

        var workersToken = await parameter.Resource.GetValueAsync(CancellationToken.None);
        var access = new AdminAccess(
            builder.Configuration[PageVariable] is { Length: > 0 } configured ? configured : CreateToken());
        page.WithEnvironment(WorkersVariable, builder.AddParameter("admin-token", workersToken!, secret: true))
            .WithEnvironment(context => context.EnvironmentVariables[PageVariable] =
                new ParameterResource("dashboard-admin-token", _ => access.PageToken, secret: true))
            // No two processes get the same token, so the page need not record which ones were used.
            .WithEnvironment("DASHBOARD_USED_LINKS", "none")
            .OnBeforeResourceStarted((_, _, _) => access.OnPageStartingAsync());
        return access;
    }

    private static string CreateToken() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    /// <summary>A restarted page would accept the link that its predecessor has redeemed.</summary>
    private Task OnPageStartingAsync()
    {
        if (_hasStarted)
            _pageToken = CreateToken();

        _hasStarted = true;
        return Task.CompletedTask;
    }
}
