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

    public AdminAccess(IDistributedApplicationBuilder builder)
    {
        WorkersToken = GetOrCreateToken(WorkersVariable);
        PageToken = GetOrCreateToken(PageVariable);
        WorkersParameter = builder.AddParameter("admin-token", WorkersToken, secret: true);
        PageParameter = builder.AddParameter("dashboard-admin-token", PageToken, secret: true);

        string GetOrCreateToken(string name) =>
            builder.Configuration[name] is { Length: > 0 } token
                ? token
                : RandomNumberGenerator.GetHexString(32, lowercase: true);
    }

    public string WorkersToken { get; }

    public string PageToken { get; }

    public IResourceBuilder<ParameterResource> WorkersParameter { get; }

    public IResourceBuilder<ParameterResource> PageParameter { get; }
}
