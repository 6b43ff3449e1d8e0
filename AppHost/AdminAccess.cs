using System.Security.Cryptography;

namespace AspireElection.AppHost;

/// <summary>
/// What opens the drills in this run: the token that the workers ask for, and that of the election page's admin link. Those
/// of the AppHost's environment, else fresh ones. No record: the text of one would show them.
/// </summary>
internal sealed class AdminAccess
{
    public const string WorkersVariable = "ELECTION_ADMIN_TOKEN";
    public const string PageVariable = "DASHBOARD_ADMIN_TOKEN";

    public AdminAccess(IDistributedApplicationBuilder builder)
    {
        WorkersToken = Given(WorkersVariable);
        PageToken = Given(PageVariable);
        WorkersParameter = builder.AddParameter("admin-token", WorkersToken, secret: true);
        PageParameter = builder.AddParameter("dashboard-admin-token", PageToken, secret: true);

        string Given(string name) => builder.Configuration[name] is { Length: > 0 } token ? token : RandomNumberGenerator.GetHexString(32, lowercase: true);
    }

    public string WorkersToken { get; }

    public string PageToken { get; }

    public IResourceBuilder<ParameterResource> WorkersParameter { get; }

    public IResourceBuilder<ParameterResource> PageParameter { get; }
}
