using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>This process's run requests for a partitioned job, after which no wait has returned. Thread-safe.</summary>
internal sealed class PartitionRequests
{
    private readonly Lock _gate = new();
    private readonly OrderedDictionary<string, long> _byKey = [];
    private RunRequest? _forJob;
    private bool _hasFailed;

    public void Add(RunRequest request)
    {
        lock (_gate)
        {
            ForgetFailed();
            _forJob = request;
        }
    }

    public void Add(string key, long request)
    {
        lock (_gate)
        {
            ForgetFailed();
            _byKey.Remove(key);
            _byKey.Add(key, request);
            // An application that never waits may request ever new keys.
            if (_byKey.Count > PartitionElections.MaxPartitions)
                _byKey.RemoveAt(0);
        }
    }

    /// <summary>Further waits fail in the same way until the next request, which may be for other keys.</summary>
    public void OnWaitFailed()
    {
        lock (_gate)
            _hasFailed = true;
    }

    public AwaitedRequests Peek()
    {
        lock (_gate)
            return new(_forJob, _byKey.ToDictionary());
    }

    /// <summary>Forgets the requests that a wait has covered, and keeps those that were made during it.</summary>
    public void Remove(AwaitedRequests awaited)
    {
        lock (_gate)
        {
            if (_forJob == awaited.ForJob)
                _forJob = null;

            var later = _byKey.Where(each => awaited.ByKey.GetValueOrDefault(each.Key) != each.Value).ToList();
            _byKey.Clear();
            later.ForEach(each => _byKey.Add(each.Key, each.Value));
        }
    }

    private void ForgetFailed()
    {
        if (!_hasFailed)
            return;

        _hasFailed = false;
        _forJob = null;
        _byKey.Clear();
    }
}

/// <summary>The requests that one wait follows.</summary>
/// <param name="ForJob">The last request for the whole job, or null.</param>
/// <param name="ByKey">The ID of the last request for each single partition.</param>
internal sealed record AwaitedRequests(RunRequest? ForJob, IReadOnlyDictionary<string, long> ByKey)
{
    /// <summary>Without a request, a wait covers every partition.</summary>
    public bool Covers(string key) =>
        (ForJob is null && ByKey.Count == 0) || ByKey.ContainsKey(key) || ForJob?.AppliesTo(key, existed: true) == true;
}
