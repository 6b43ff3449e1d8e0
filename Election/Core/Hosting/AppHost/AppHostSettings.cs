using System.Net;

namespace AspireElection.Hosting;

/// <summary>The values that <c>WithElection</c> passes to a replica in environment variables.</summary>
/// <remarks>This class is not a record, because the generated <c>ToString</c> would print the admin token.</remarks>
internal sealed class AppHostSettings(Func<string, string?> environment)
{
    /// <summary>
    /// The AppHost's address, or null if it is invalid. The connection is not encrypted, so it must be on loopback.
    /// </summary>
    public IPEndPoint? Endpoint { get; } =
        IPEndPoint.TryParse(environment(AppHostProtocol.EndpointVariable) ?? "", out var endpoint)
            && endpoint.Port > 0 && IPAddress.IsLoopback(endpoint.Address)
            ? endpoint
            : null;

    public string Replica { get; } = environment(AppHostProtocol.ReplicaVariable) ?? "";

    public string Token { get; } = environment(AppHostProtocol.TokenVariable) ?? "";

    /// <summary>Describes the first invalid variable, or is null if all are valid.</summary>
    public string? Problem
    {
        get
        {
            if (Endpoint is null)
                return $"{AppHostProtocol.EndpointVariable} is not a loopback IP address with a port";
            if (Replica.Length == 0)
                return $"{AppHostProtocol.ReplicaVariable} is not set";
            if (Token.Length < AppHostProtocol.MinTokenLength)
            {
                return $"{AppHostProtocol.TokenVariable} has {Token.Length} characters; " +
                    $"allowed: at least {AppHostProtocol.MinTokenLength}";
            }

            return null;
        }
    }
}
