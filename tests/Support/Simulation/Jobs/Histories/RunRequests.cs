using AspireElection.Jobs;
using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>Requests runs of manual jobs, and checks that one request causes one run per key.</summary>
internal sealed class RunRequests(Cluster cluster, bool repeatsInterruptedRuns)
{
    private const string LeaderKey = "leader";

    private readonly List<Request> _requests = [];
    private readonly List<Run> _runs = [];
    private readonly HashSet<(Term Term, string Job)> _recordedStarts = [];
    private long _since;

    public void Send(ClusterProcess process, string job) => process.Run($"requests {job}", async node =>
    {
        string[] keys = job == Application.Manual ? [LeaderKey] : [.. cluster.Keys];
        var request = new Request(job, cluster.Now, [.. keys], [.. keys]);
        _requests.Add(request);
        try
        {
            await node.RunJobAsync(job);
            request.IsStored = true;
        }
        finally
        {
            request.EndedAt = cluster.Now;
        }
    });

    /// <summary>A request that is in progress may or may not cover keys that change.</summary>
    public void OnKeysListed()
    {
        foreach (var request in _requests.Where(r => r is { EndedAt: null, Job: Application.Partitioned }))
        {
            request.MayCover.UnionWith(cluster.Keys);
            request.MustCover.IntersectWith(cluster.Keys);
        }
    }

    public Run OnStarted(string job, JobContext context)
    {
        var key = context.Partition?.Key ?? LeaderKey;
        cluster.History.Log.Note($"{job} runs for {key}");
        var earlier = _runs.FindAll(run => (run.Job, run.Key) == (job, key));
        var allowed = _requests.Count(request => request.Job == job && request.MayCover.Contains(key)) +
            earlier.Count(run => !run.IsRecorded) + cluster.History.StateLosses.Count(loss => loss.At >= _since);
        if (earlier.Count >= allowed)
            cluster.History.Fail(Checkers.NoRunWithoutRequest, $"run {earlier.Count + 1} of {job} for {key}");
        var isRecorded = _recordedStarts.Remove((context.Term, job)) && !repeatsInterruptedRuns;
        _runs.Add(new Run(job, key, context.Leadership, cluster.Now) { IsRecorded = isRecorded });
        return _runs[^1];
    }

    /// <summary>Returns what to call if the write is acknowledged.</summary>
    public Action? OnWriting(Term term, string key, string value)
    {
        if (key.Count(c => c == '/') != 1 || !key.StartsWith(JobState.KeyPrefix, StringComparison.Ordinal) ||
            JobState.FromJson(value) is not { } state)
            return null;
        if (state.Status == LeaderJobStatus.Running)
            return () => _recordedStarts.Add((term, state.Job));
        var run = _runs.FindLast(run => run.Term.Term == term && run.Job == state.Job);
        if (run is { HasFinished: false } && state is { Interrupted: 0, Status: LeaderJobStatus.Waiting })
            cluster.History.Fail(Checkers.OnlyFinishedRunsAreDone, $"{state.Job} for {run.Key} was canceled");
        return run is { HasFinished: true } ? () => run.IsRecorded |= run.Term.IsTrusted : null;
    }

    /// <summary>Returns a key for which a stored request has caused no run, or null.</summary>
    /// <remarks>A later request replaces an earlier one.</remarks>
    /// <param name="since">Earlier requests may have been lost with the store's data.</param>
    public string? FindUnserved(long since) => (
        from request in _requests
        where request.IsStored && request.At > since
        from key in request.MustCover.Where(key => key == LeaderKey || cluster.Keys.Contains(key))
        where _requests.All(other => other.Job != request.Job || other.EndedAt < request.At ||
            other.MustCover.Contains(key))
        where !_runs.Exists(run => (run.Job, run.Key) == (request.Job, key) && run.At >= request.At)
        select $"{request.Job} has not run for {key}").FirstOrDefault();

    /// <summary>Forgets what is over, so that no later run can be attributed to it.</summary>
    public void StartOver()
    {
        _requests.Clear();
        _runs.Clear();
        _since = cluster.Now;
    }

    internal sealed record Run(string Job, string Key, Leadership Term, long At)
    {
        public bool HasFinished { get; set; }

        /// <summary>Whether the ledger shows that the run needs no repetition.</summary>
        public bool IsRecorded { get; set; }
    }

    private sealed record Request(string Job, long At, HashSet<string> MayCover, HashSet<string> MustCover)
    {
        public bool IsStored { get; set; }

        public long? EndedAt { get; set; }
    }
}
