using System.Security.Cryptography;
using AspireElection.Resources;

namespace Aspire.Hosting;

/// <summary>Extension methods that add an election to an Aspire project resource.</summary>
public static class ElectionResourceExtensions
{
    private const string TokenVariable = "ELECTION_ADMIN_TOKEN";

    /// <summary>Configures the replicas of a project to elect a leader:
    /// <c>builder.AddProject&lt;Projects.Api&gt;("api").WithReplicas(3).WithElection("shop", redis)</c>.
    /// The replicas are named <c>api-1</c>, <c>api-2</c> and so on. The Aspire dashboard shows the role and term of
    /// each replica, and offers the commands Resign and Pause renewals.</summary>
    /// <remarks>
    /// The project must have an HTTP endpoint, and must register an election with the same name by calling
    /// <c>AddElection</c> from the AspireElection.AspNetCore package.
    /// </remarks>
    /// <param name="project">The Aspire project resource. Call <c>WithReplicas</c> on it before this method.</param>
    /// <param name="election">The name of the election.</param>
    /// <param name="store">
    /// The resource that stores the election. The project receives its connection string and waits for it. Default:
    /// null, for a project that needs no store resource or already references it.
    /// </param>
    public static IResourceBuilder<ProjectResource> WithElection(
        this IResourceBuilder<ProjectResource> project,
        string election,
        IResourceBuilder<IResourceWithConnectionString>? store = null)
    {
        ArgumentNullException.ThrowIfNull(project);
        ArgumentException.ThrowIfNullOrEmpty(election);
        if (store is not null)
            project.WithReference(store).WaitFor(store);
        var builder = project.ApplicationBuilder;
        var token = builder.Configuration[TokenVariable] is { Length: > 0 } configured
            ? configured
            : RandomNumberGenerator.GetHexString(32, lowercase: true);
        if (builder.ExecutionContext.IsPublishMode)
            return project;
        return project.WithElection(
            election, builder.AddParameter($"{project.Resource.Name}-election-token", token, secret: true), token);
    }

    internal static IResourceBuilder<ProjectResource> WithElection(
        this IResourceBuilder<ProjectResource> project,
        string? election,
        IResourceBuilder<ParameterResource> parameter,
        string token)
    {
        project.ApplicationBuilder.ShowRoles(project, election, token);
        return project
            .WithNamedReplicas(project.Resource.Annotations.OfType<ReplicaAnnotation>().LastOrDefault()?.Replicas ?? 1)
            .WithEnvironment(TokenVariable, parameter)
            .WithDrillCommands(election, token);
    }
}
