using System.Net;
using System.Text.Json;
using AspireElection.AspNetCore.Admin;

namespace AspireElection.Resources;

/// <summary>The state of an election as a replica reports it to the AppHost.</summary>
/// <param name="Election">The name of the election.</param>
/// <param name="Leader">The current leader, or null if there is none.</param>
/// <param name="Members">All members of the election.</param>
internal sealed record ReportedElection(string Election, ReportedLeader? Leader, IReadOnlyList<ReportedMember> Members)
{
    /// <summary>The base path of a replica's admin endpoints.</summary>
    private const string Root = "/_election";

    private static readonly HttpClient Http = new(
        new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false })
    {
        // An admin command is sent only once, so the HTTP timeout must outlast a stall of a busy machine.
        Timeout = TimeSpan.FromSeconds(10),
        MaxResponseContentBufferSize = 1024 * 1024,
    };

    /// <summary>
    /// Queries the shared endpoint of the replicas for the state of an election. Returns null if no replica responds,
    /// or if the one that responds has not joined the election.
    /// </summary>
    /// <param name="workers">The Aspire project whose replicas are queried.</param>
    /// <param name="election">The name of the election, or null for the project's first election.</param>
    /// <param name="token">The admin token of the replicas.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public static async Task<ReportedElection?> QueryAsync(
        ProjectResource workers, string? election, string token, CancellationToken cancellationToken)
    {
        if (workers.GetEndpoint("http") is not { Exists: true, IsAllocated: true } endpoint)
            return null;
        try
        {
            var response = await GetAsync(new Uri($"http://127.0.0.1:{endpoint.Port}"), token, cancellationToken);
            return JsonSerializer.Deserialize<ReportedElection[]>(response, JsonSerializerOptions.Web)
                ?.FirstOrDefault(e => election is null || e.Election == election);
        }
        catch (Exception e) when (e is HttpRequestException or JsonException
            || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return null; // No replica is running, or the one that received the request is shutting down.
        }
    }

    private static async Task<byte[]> GetAsync(Uri address, string token, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(address, Root));
        request.Headers.Add(DrillProof.ReadHeader, DrillProof.ComputeReadCode(token));
        using var response = await Http.SendAsync(request, cancellationToken);
        response.EnsureSuccessStatusCode();
        return await response.Content.ReadAsByteArrayAsync(cancellationToken);
    }

    /// <summary>
    /// Finds the member whose node ID is the replica's name, or returns null. After a restart the previous incarnation
    /// may still be listed, so the member with the latest heartbeat is used.
    /// </summary>
    public ReportedMember? FindReplica(string resourceId) =>
        Members.Where(m => m.NodeId == resourceId).MaxBy(m => m.LastHeartbeat);

    /// <summary>
    /// Returns a member's role. The lease determines the leader, because a member record can be stale.
    /// </summary>
    public string RoleOf(ReportedMember member) =>
        Leader?.NodeId == member.NodeId && Leader.Address == member.Address ? "leader"
        : member.Role == "leader" ? "follower"
        : member.Role;

    /// <summary>
    /// Sends a failover test command to a replica. Returns an error message, or null if it was accepted.
    /// </summary>
    public async Task<string?> SendCommandAsync(
        ReportedMember replica, string command, string token, CancellationToken cancellationToken)
    {
        // Admin commands are not encrypted, so they are sent only to loopback addresses.
        if (replica.LocalAddress is not { } address)
            return $"{replica.NodeId} has no loopback address";
        if (await VerifyIdentityAsync(address, replica, token, cancellationToken) is { } error)
            return $"{error}; the command was not sent";
        try
        {
            return await DrillProof.SendAsync(
                Http, address, Election, $"{Root}/{Election}/{command}", $"{replica.NodeId}#{replica.InstanceId}",
                token, cancellationToken, Root) switch
            {
                HttpStatusCode.Accepted => null,
                HttpStatusCode.Conflict => $"{replica.NodeId} is not the leader",
                HttpStatusCode.NotFound => $"{replica.NodeId} runs an older version or has no admin token; update it",
                var status => $"{replica.NodeId} responded with status {(int)status}",
            };
        }
        catch (HttpRequestException exception)
        {
            return $"{replica.NodeId} is unreachable: {exception.Message}";
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"{replica.NodeId} did not respond within {Http.Timeout.TotalSeconds:0} s; " +
                "it may still run the command";
        }
    }

    /// <summary>
    /// Verifies that the replica still owns its address, because another process may have bound the port after the
    /// replica exited. Returns an error message, or null on success.
    /// </summary>
    private async Task<string?> VerifyIdentityAsync(
        Uri address, ReportedMember replica, string token, CancellationToken cancellationToken)
    {
        try
        {
            var response = await GetAsync(address, token, cancellationToken);
            var identities = JsonSerializer.Deserialize<ReportedIdentity[]>(response, JsonSerializerOptions.Web) ?? [];
            return identities.Contains(new ReportedIdentity(Election, replica.NodeId, replica.InstanceId))
                ? null
                : $"the process at {address.Authority} is not {replica.NodeId}";
        }
        catch (JsonException)
        {
            return $"the process at {address.Authority} is not an election node";
        }
        catch (Exception e)
            when (e is HttpRequestException ||
                (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return $"{replica.NodeId} is unreachable";
        }
    }
}

/// <summary>The leader and its term, as a replica reports them.</summary>
internal sealed record ReportedLeader(string NodeId, string? Address, long Term);

/// <summary>The identity that a replica reports for itself.</summary>
internal sealed record ReportedIdentity(string Election, string NodeId, string InstanceId);

/// <summary>A member of the election, as a replica reports it.</summary>
internal sealed record ReportedMember(
    string NodeId, string InstanceId, string? Address, string Role, long Term, DateTimeOffset LastHeartbeat)
{
    /// <summary>
    /// The member's address if it is an HTTP or HTTPS loopback address, otherwise null. Anyone with write access to the
    /// store can set the address, so it is not trusted.
    /// </summary>
    public Uri? LocalAddress =>
        Uri.TryCreate(Address, UriKind.Absolute, out var address) && address.IsLoopback &&
            address.Scheme is "http" or "https"
            ? address
            : null;
}
