using AspireElection.AppHost.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.AppHost;

/// <summary>Puts a process in the place of a declared container, and reports what the process cannot do.</summary>
internal static class ServerSubstitution
{
    private static readonly TimeSpan s_healthCheckTimeout = TimeSpan.FromSeconds(13);

    /// <summary>Returns the server with the port and the password that the container's clients expect.</summary>
    public static async Task<LocalServer> AdoptSettingsAsync(
        this IDistributedApplicationBuilder builder, IResource container, LocalServer server)
    {
        var endpoint = EndpointOf(container);
        var port = endpoint.Port ?? builder.FixedOrFreePort(container.Name, endpoint.TargetPort!.Value);
        var password = PasswordOf(container) is { } parameter ? await parameter.GetValueAsync(default) : null;
        if (container is RedisResource && !IsValidUnquoted(password))
            throw new DistributedApplicationException(
                $"{container.Name}: without a container, Redis needs an ASCII password without spaces or quotes");

        if (container is PostgresServerResource postgres &&
            await postgres.UserNameReference.GetValueAsync(default) != "postgres")
            throw new DistributedApplicationException(
                $"{container.Name}: without a container, the user name must be postgres");

        return server with { Port = port, Password = password ?? server.Password };
    }

    public static IResourceBuilder<LocalServerResource> Substitute(
        this IDistributedApplicationBuilder builder,
        IResourceWithConnectionString container,
        LocalServer server,
        string command,
        string workingFolder)
    {
        builder.RemoveContainer(container);
        foreach (var annotation in container.Annotations.Where(a => !AppliesToProcess(a)).ToList())
            container.Annotations.Remove(annotation);

        var endpoint = EndpointOf(container);
        endpoint.IsProxied = false;
        endpoint.TargetHost = "127.0.0.1";
        endpoint.Port = server.Port;
        endpoint.TargetPort = server.Port;

        var check = $"{container.Name}_answers";
        builder.Services.AddHealthChecks().Add(new HealthCheckRegistration(
            check, _ => new ServerHealthCheck(server), failureStatus: null, tags: null, s_healthCheckTimeout));
        var process = builder.AddResource(new LocalServerResource(container, command, workingFolder));
        if (PasswordOf(container) is { } password)
            process.WithEnvironment(LocalServer.PasswordVariable, builder.CreateResourceBuilder(password));

        foreach (var database in builder.Resources.OfType<PostgresDatabaseResource>().Where(d => d.Parent == container))
            process.AdoptDatabase(database, server);

        return process.WithHealthCheck(check);
    }

    private static bool AppliesToProcess(IResourceAnnotation annotation) => annotation
        is EndpointAnnotation or WaitAnnotation or ExplicitStartupAnnotation or ResourceRelationshipAnnotation
        or ResourceCommandAnnotation or ResourceIconAnnotation or ResourceUrlAnnotation
        or ResourceUrlsCallbackAnnotation;

    private static bool IsValidUnquoted(string? password) =>
        !string.IsNullOrEmpty(password) && password.All(c => c is > ' ' and <= '~' and not ('"' or '\''));

    private static EndpointAnnotation EndpointOf(IResource container) =>
        container.Annotations.OfType<EndpointAnnotation>().First();

    private static ParameterResource? PasswordOf(IResource container) => container switch
    {
        RedisResource redis => redis.PasswordParameter,
        PostgresServerResource postgres => postgres.PasswordParameter,
        _ => null,
    };
}
