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

    private AdminAccess(string pageToken) => PageToken = pageToken;

    public string PageToken { get; }

    /// <summary>Gives the election page its token, and the one that <c>WithElection</c> gave the workers.</summary>
    public static async Task<AdminAccess> GrantAsync(
        IResourceBuilder<ProjectResource> page, IResourceBuilder<ProjectResource> worker)
    {
        var builder = page.ApplicationBuilder;
        var name = worker.Resource.Name;
        if (!builder.TryCreateResourceBuilder<ParameterResource>($"{name}-election-token", out var parameter))
            throw new DistributedApplicationException($"{name}: the failover tests need WithElection on this project");

        var workersToken = await parameter.Resource.GetValueAsync(CancellationToken.None);
        var pageToken = builder.Configuration[PageVariable] is { Length: > 0 } configured
            ? configured
            : RandomNumberGenerator.GetHexString(32, lowercase: true);
        page.WithEnvironment(WorkersVariable, builder.AddParameter("admin-token", workersToken!, secret: true))
            .WithEnvironment(PageVariable, builder.AddParameter("dashboard-admin-token", pageToken, secret: true));
        return new AdminAccess(pageToken);
    }
}
