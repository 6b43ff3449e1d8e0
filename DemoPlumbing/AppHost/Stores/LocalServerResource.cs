using AspireElection.AppHost.Servers;

namespace AspireElection.AppHost;

/// <summary>A server that runs as a process in the topology instead of in a container.</summary>
internal sealed class LocalServerResource(
    LocalServer server, string command, string workingFolder, ParameterResource password)
    : ExecutableResource(server.Kind, command, workingFolder), IResourceWithConnectionString
{
    public const string Endpoint = "tcp";

    public ReferenceExpression ConnectionStringExpression
    {
        get
        {
            var port = this.GetEndpoint(Endpoint).Property(EndpointProperty.Port);
            if (server.Kind == "etcd") return ReferenceExpression.Create($"http://127.0.0.1:{port}");
            return server.Kind == "redis"
                ? ReferenceExpression.Create($"127.0.0.1:{port},password={password}")
                : ReferenceExpression.Create(
                    $"Host=127.0.0.1;Port={port};Username=postgres;Password={password};Database=postgres");
        }
    }
}
