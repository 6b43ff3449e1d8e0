using System.Security.Cryptography;
using AspireElection.Hosting;
using AspireElection.Resources;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Aspire.Hosting;

/// <summary>Extension methods that add an election to an Aspire resource.</summary>
public static class ElectionResourceExtensions
{
    /// <summary>
    /// The template that Aspire's control plane replaces with the resource name of each replica. All replicas otherwise
    /// get the same environment.
    /// </summary>
    private const string ReplicaNameTemplate = "{{- .Name -}}";

    /// <summary>Configures the replicas of a project to elect a leader:
    /// <c>builder.AddProject&lt;Projects.Api&gt;("api").WithReplicas(3).WithElection("shop", redis)</c>.
    /// The replicas are named <c>api-1</c>, <c>api-2</c> and so on. The Aspire dashboard shows the role and term of
    /// each replica, and a row with commands for each job. <c>WaitFor</c> waits for the migrations. A replica whose
    /// election has ended its process is restarted.</summary>
    /// <remarks>
    /// The project must register an election with the same name by calling <c>AddElection</c>. It needs neither an
    /// endpoint nor ASP.NET Core. Call this method once for each election of the project. In publish mode, it only adds
    /// the reference to the store.
    /// </remarks>
    /// <param name="project">The Aspire project resource.</param>
    /// <param name="election">The name of the election.</param>
    /// <param name="store">
    /// The resource that stores the election. The project receives its connection string and waits for it. Default:
    /// null, for a project that needs no store resource or already references it.
    /// </param>
    [AspireExportIgnore(Reason = "The generic overload covers projects.")]
    public static IResourceBuilder<ProjectResource> WithElection(
        this IResourceBuilder<ProjectResource> project,
        string election,
        IResourceBuilder<IResourceWithConnectionString>? store = null) =>
        project.WithElection<ProjectResource>(election, store);

    /// <summary>Configures the replicas of a resource, such as a .NET project, to elect a leader:
    /// <c>builder.AddDotnetProject("api", "../Api/Api.csproj").WithReplicas(3).WithElection("shop", redis)</c>.
    /// The replicas are named <c>api-1</c>, <c>api-2</c> and so on. The Aspire dashboard shows the role and term of
    /// each replica, and a row with commands for each job. <c>WaitFor</c> waits for the migrations. A replica whose
    /// election has ended its process is restarted.</summary>
    /// <remarks>
    /// The application must register an election with the same name by calling <c>AddElection</c>. Call this method
    /// once for each of its elections. In publish mode, and for a container, which cannot reach the AppHost's loopback
    /// port, it only adds the reference to the store.
    /// </remarks>
    /// <ats-summary>Configures the replicas of a .NET application to elect a leader. The Aspire dashboard shows the
    /// role of each replica, and a row with commands for each job.</ats-summary>
    /// <typeparam name="T">The type of the resource.</typeparam>
    /// <param name="project">The project, executable or container that runs the application.</param>
    /// <param name="election">The name of the election.</param>
    /// <param name="store">
    /// The resource that stores the election. The application receives its connection string and waits for it.
    /// Default: null, for an application that needs no store resource or already references it.
    /// </param>
    [AspireExport]
    public static IResourceBuilder<T> WithElection<T>(
        this IResourceBuilder<T> project,
        string election,
        IResourceBuilder<IResourceWithConnectionString>? store = null)
        where T : IResourceWithEnvironment, IResourceWithWaitSupport
    {
        ArgumentNullException.ThrowIfNull(project);
        ArgumentException.ThrowIfNullOrEmpty(election);
        if (store is not null)
            project.WithReference(store).WaitFor(store);
        var builder = project.ApplicationBuilder;
        if (builder.ExecutionContext.IsPublishMode || project.Resource.IsContainer())
            return project;
        if (project.Resource.TryGetLastAnnotation<ProjectElections>(out var elections))
            return project.WithElection(election, store?.Resource, elections);
        var token = builder.Configuration[AppHostProtocol.TokenVariable] is { Length: > 0 } configured
            ? configured
            : RandomNumberGenerator.GetHexString(32, lowercase: true);
        var parameter = builder.AddParameter($"{project.Resource.Name}-election-token", token, secret: true);
        builder.Services.SuppressDashboardRequestLogs();
        builder.Services.AddHostedService<RowPublisher>();
        builder.Services.Replace(
            ServiceDescriptor.Singleton(new DistributedApplicationModel(new ResourcesWithRows(builder.Resources))));
        elections = new(new ReplicaListener(token, TimeProvider.System), project.AddMigrationsCheck());
        // AddHostedService would register only one WorkerRoles service, but each project needs a separate one.
        builder.Services.AddSingleton<IHostedService>(services => new WorkerRoles(
            project.Resource,
            elections,
            services.GetRequiredService<ResourceNotificationService>(),
            services.GetRequiredService<ResourceLoggerService>(),
            ActivatorUtilities.CreateInstance<ReplicaRestarts>(services, TimeProvider.System),
            TimeProvider.System));
        return project
            .WithAnnotation(elections)
            .WithNamedReplicas()
            .WithEnvironment(AppHostProtocol.TokenVariable, parameter)
            .WithEnvironment(context =>
            {
                // A test can evaluate the environment for publishing on an application that was built to run.
                if (context.ExecutionContext.IsPublishMode)
                    return;
                context.EnvironmentVariables[AppHostProtocol.EndpointVariable] = $"{elections.Listener.Endpoint}";
                context.EnvironmentVariables[AppHostProtocol.ReplicaVariable] = ReplicaNameTemplate;
                if (AspireDashboard.FindUrl(AspireDashboard.Find(builder.Resources)) is { } dashboard)
                    context.EnvironmentVariables[AppHostProtocol.DashboardVariable] = dashboard;
            })
            .WithElection(election, store?.Resource, elections);
    }

    private static IResourceBuilder<T> WithElection<T>(
        this IResourceBuilder<T> project, string election, IResource? store, ProjectElections elections)
        where T : IResource
    {
        var state = ProjectElections.Of(project.ApplicationBuilder.Resources)
            .Find(known => known.Name == election && known.MayUse(store)) ?? new(election);
        if (elections.TryAdd(state))
            state.Projects[project.Resource] = store;
        project.AddCommands(elections);
        return project;
    }

    private static MigrationsCheck AddMigrationsCheck<T>(this IResourceBuilder<T> project)
        where T : IResource
    {
        var (name, check) = ($"{project.Resource.Name}_election_migrations", new MigrationsCheck(TimeProvider.System));
        project.ApplicationBuilder.Services.AddHealthChecks().AddCheck(name, check);
        project.WithHealthCheck(name).OnBeforeResourceStarted((_, _, _) =>
        {
            check.OnStarting();
            return Task.CompletedTask;
        });
        return check;
    }
}
