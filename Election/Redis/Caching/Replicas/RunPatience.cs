using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>The limits of one wait for the leader's load, which a read and a refresh share.</summary>
internal sealed class RunPatience<T>(CacheContext<T> cache)
{
    public const string NoLeader = "there is no leader";

    private readonly long _endsAt = cache.Clock.After(cache.Definition.Options.ReadTimeout);
    private long _startExpectedBy;

    /// <summary>How long Redis may take to respond, and the leader to start a run.</summary>
    public static TimeSpan ResponseTime => TimeSpan.FromSeconds(5);

    public static TimeSpan PollInterval => TimeSpan.FromMilliseconds(250);

    public TimeSpan Remaining => cache.Clock.Until(_endsAt);

    public bool HasTimedOut => cache.Clock.GetTimestamp() >= _endsAt;

    public void ExpectStart() => _startExpectedBy = cache.Clock.After(ResponseTime);

    /// <summary>Returns why no run will start, or null if one still may. Call it after each poll.</summary>
    public string? FindWhyNoRunComes(JobObservation? job)
    {
        if (job?.Outlook == RunOutlook.Running || cache.Job.AwaitsMigrations)
            ExpectStart();

        if (job?.Outlook == RunOutlook.Absent)
            return "the leader's build does not have it";

        if (job?.Job.Record.Control.IsDisabled == true)
            return "its job is paused or disabled";

        if (cache.Clock.GetTimestamp() < _startExpectedBy)
            return null;

        return cache.Node.Leader is { } leader
            ? $"the leader, {leader.NodeId}, has not started the job. Its build may not have it"
            : NoLeader;
    }

    /// <param name="failure">What has happened to the cache, such as "has no value".</param>
    /// <param name="reason">The cause, unless the migrations are pending.</param>
    public TimeoutException CreateTimeout(string failure, string? reason)
    {
        var limit = cache.Definition.ReadTimeoutText;
        if (!cache.Job.AwaitsMigrations)
            return new($"The cache '{cache.Name}' {failure} after {limit}, because {reason}");

        var cause = cache.Job.MigrationError ?? cache.Node.StoreError ?? "they are still running, or no node runs them";
        return new(
            $"The cache '{cache.Name}' {failure}, and cannot be loaded before the migrations of election " +
            $"'{cache.Election}'. They have not succeeded within {limit}: {cause}");
    }
}
