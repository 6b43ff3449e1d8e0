namespace AspireElection.Jobs;

/// <summary>The latest requests to run single partitions of a job. Earlier releases do not read them.</summary>
/// <param name="Id">The ID of the latest request, also if that has been removed.</param>
/// <param name="Requests">At most one for each key.</param>
internal sealed record KeyRequests(long Id, IReadOnlyList<RunRequest> Requests)
{
    /// <summary>Every node reads the requests with each poll.</summary>
    public const int MaxCount = 100;

    public static KeyRequests None { get; } = new(0, []);

    public RunRequest? Find(string? key) => key is not null && Requests.Count > 0 && RunRequest.Hash(key) is var hash
        ? Requests.FirstOrDefault(request => request.Keys == hash)
        : null;

    /// <summary>A store that is behind was restored, so its requests may have been served, and are dropped.</summary>
    public KeyRequests Merge(KeyRequests stored) =>
        stored.Id > Id ? stored : stored.Id < Id && Requests.Count > 0 ? new(Id, []) : this;
}
