namespace AspireElection.Jobs;

/// <summary>
/// Requests for one job that do not replace each other: those for single partitions, or the retries of occurrences.
/// </summary>
/// <param name="Id">The ID of the latest request, also if that has been removed.</param>
/// <param name="Requests">At most one for each key or occurrence, oldest first.</param>
internal sealed record RequestQueue(long Id, IReadOnlyList<RunRequest> Requests)
{
    /// <summary>Every node reads the requests with each poll.</summary>
    public const int MaxCount = 100;

    public static RequestQueue None { get; } = new(0, []);

    public RunRequest? Find(string? key)
    {
        if (key is null || Requests.Count == 0)
            return null;

        var hash = RunRequest.Hash(key);
        return Requests.FirstOrDefault(request => request.Keys == hash);
    }

    /// <summary>A store that is behind was restored, so its requests may have been served, and are dropped.</summary>
    public RequestQueue Merge(RequestQueue stored)
    {
        if (stored.Id > Id)
            return stored;

        return stored.Id < Id && Requests.Count > 0 ? new(Id, []) : this;
    }
}
