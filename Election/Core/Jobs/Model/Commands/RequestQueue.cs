namespace AspireElection.Jobs;

/// <summary>
/// Requests for one job that do not replace each other: those for single partitions, or for cron occurrences.
/// </summary>
/// <param name="Id">The ID of the latest request, also if that has been removed.</param>
/// <param name="Requests">At most one for each key or occurrence, oldest first.</param>
internal sealed record RequestQueue(long Id, IReadOnlyList<RunRequest> Requests)
{
    /// <summary>Every node reads the requests with each poll.</summary>
    public const int MaxCount = 100;

    private const string SameKeys = "=";

    public static RequestQueue None { get; } = new(0, []);

    public RunRequest? Find(string? key)
    {
        if (key is null || Requests.Count == 0)
            return null;

        var hash = RunRequest.Hash(key);
        return Requests.FirstOrDefault(request => request.Keys == hash);
    }

    /// <summary>Returns the requests for a partition, or for the leader, that follow the last served one.</summary>
    public IEnumerable<RunRequest> ListAfter(long served, string? key) =>
        Requests.Where(request => request.Id > served && request.AppliesTo(key, existed: false));

    /// <summary>Replaces keys that equal those of the previous request, so that many nights store them once.</summary>
    public RequestQueue Pack()
    {
        var packed = Requests.Select((request, index) =>
        {
            var repeatsKeys = index > 0 && request.Keys is not null && request.Keys == Requests[index - 1].Keys;
            return repeatsKeys ? request with { Keys = SameKeys } : request;
        });
        return this with { Requests = [.. packed] };
    }

    /// <summary>Reverses <see cref="Pack"/>.</summary>
    public RequestQueue Unpack()
    {
        List<RunRequest> requests = [];
        foreach (var request in Requests)
        {
            var repeatsKeys = request.Keys == SameKeys && requests.Count > 0;
            requests.Add(repeatsKeys ? request with { Keys = requests[^1].Keys } : request);
        }

        return this with { Requests = requests };
    }

    /// <summary>A store that is behind was restored, so its requests may have been served, and are dropped.</summary>
    public RequestQueue Merge(RequestQueue stored)
    {
        if (stored.Id > Id)
            return stored;

        return stored.Id < Id && Requests.Count > 0 ? new(Id, []) : this;
    }
}
