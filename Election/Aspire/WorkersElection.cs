using System.Net;
using System.Text.Json;
using AspireElection.AspNetCore.Orders;

namespace AspireElection.Resources;

/// <summary>The election as any worker tells it: who takes part, and who leads.</summary>
/// <param name="Election">Its name.</param>
/// <param name="Leader">Who leads, or null.</param>
/// <param name="Members">All that take part.</param>
internal sealed record WorkersElection(string Election, LeaderSeen? Leader, IReadOnlyList<MemberSeen> Members)
{
    /// <summary>Where a replica answers its AppHost.</summary>
    private const string Root = "/_election";

    private static readonly HttpClient Http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false })
    {
        // A command is sent only once, so it must survive a stall of a busy machine.
        Timeout = TimeSpan.FromSeconds(10),
        MaxResponseContentBufferSize = 1024 * 1024,
    };

    /// <summary>Asks at the shared address of the replicas. Null where none answers, or none takes part in this election.</summary>
    /// <param name="workers">The project.</param>
    /// <param name="election">The election's name; null: its first one.</param>
    /// <param name="token">That of the replicas.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    public static async Task<WorkersElection?> AskAsync(ProjectResource workers, string? election, string token, CancellationToken cancellationToken)
    {
        if (workers.GetEndpoint("http") is not { Exists: true, IsAllocated: true } endpoint)
            return null;
        try
        {
            var answer = await GetAsync(new Uri($"http://127.0.0.1:{endpoint.Port}"), token, cancellationToken);
            return JsonSerializer.Deserialize<WorkersElection[]>(answer, JsonSerializerOptions.Web)?.FirstOrDefault(e => election is null || e.Election == election);
        }
        catch (Exception e) when (e is HttpRequestException or JsonException
            || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return null; // none runs, or the one asked is just ending
        }
    }

    private static async Task<byte[]> GetAsync(Uri address, string token, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(address, Root));
        request.Headers.Add(DrillProof.ReadHeader, DrillProof.ReadCodeOf(token));
        using var answer = await Http.SendAsync(request, cancellationToken);
        answer.EnsureSuccessStatusCode();
        return await answer.Content.ReadAsByteArrayAsync(cancellationToken);
    }

    /// <summary>
    /// The member that runs as this replica, whose name it has; null where it takes no part. After a restart its last life may
    /// still be listed.
    /// </summary>
    public MemberSeen? ReplicaOf(string resourceId) =>
        Members.Where(m => m.NodeId == resourceId).MaxBy(m => m.LastHeartbeat);

    /// <summary>What the replica is; the seat decides who leads, what a node last said of itself may be old.</summary>
    public string RoleOf(MemberSeen member) =>
        Leader?.NodeId == member.NodeId && Leader.Address == member.Address ? "leader"
        : member.Role == "leader" ? "follower"
        : member.Role;

    /// <summary>Runs a drill on a replica; answers why it does not, or null.</summary>
    public async Task<string?> DrillAsync(MemberSeen replica, string drill, string token, CancellationToken cancellationToken)
    {
        // Orders go in the clear, so to this machine alone.
        if (replica.LocalAddress is not { } address)
            return $"{replica.NodeId} has no address on this machine";
        if (await ProblemAtAsync(address, replica, token, cancellationToken) is { } problem)
            return $"{problem}: nothing was sent";
        try
        {
            return await DrillProof.SendAsync(
                Http, address, Election, $"{Root}/{Election}/{drill}", $"{replica.NodeId}#{replica.InstanceId}", token, cancellationToken, Root) switch
            {
                HttpStatusCode.Accepted => null,
                HttpStatusCode.Conflict => $"{replica.NodeId} does not lead",
                HttpStatusCode.NotFound => $"{replica.NodeId} is of an older version, or has no token: update it",
                var status => $"{replica.NodeId} answered {(int)status}",
            };
        }
        catch (HttpRequestException refused)
        {
            return $"{replica.NodeId} was not reached: {refused.Message}";
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"{replica.NodeId} did not answer within {Http.Timeout.TotalSeconds:0} s; it may obey still";
        }
    }

    /// <summary>
    /// Asks whether the replica is still there: a port of this machine that a dead worker had may be somebody else's by now.
    /// </summary>
    private async Task<string?> ProblemAtAsync(Uri address, MemberSeen replica, string token, CancellationToken cancellationToken)
    {
        try
        {
            var answer = await GetAsync(address, token, cancellationToken);
            var there = JsonSerializer.Deserialize<WorkerSeen[]>(answer, JsonSerializerOptions.Web) ?? [];
            return there.Contains(new WorkerSeen(Election, replica.NodeId, replica.InstanceId)) ? null : $"at {address.Authority} answers another than {replica.NodeId}";
        }
        catch (JsonException)
        {
            return $"what answers at {address.Authority} is no worker";
        }
        catch (Exception e) when (e is HttpRequestException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return $"{replica.NodeId} was not reached";
        }
    }
}

/// <summary>Who leads, in which term.</summary>
internal sealed record LeaderSeen(string NodeId, string? Address, long Term);

/// <summary>Who a worker says that it is.</summary>
internal sealed record WorkerSeen(string Election, string NodeId, string InstanceId);

/// <summary>A node that takes part.</summary>
internal sealed record MemberSeen(string NodeId, string InstanceId, string? Address, string Role, long Term, DateTimeOffset LastHeartbeat)
{
    /// <summary>Its address, where that is one of this machine: whoever can write into the store may have written any.</summary>
    public Uri? LocalAddress =>
        Uri.TryCreate(Address, UriKind.Absolute, out var address) && address.IsLoopback && address.Scheme is "http" or "https" ? address : null;
}
