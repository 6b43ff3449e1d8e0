using System.Runtime.CompilerServices;
using AspireElection.Timing;
using static System.FormattableString;

namespace AspireElection.Jobs;

// The commands for all unfinished runs in a time range.
internal sealed partial class JobOperator
{
    private static readonly DateTimeOffset Earliest = new(2000, 1, 2, 0, 0, 0, TimeSpan.Zero);

    /// <inheritdoc cref="ILeaderElection.GetUnfinishedRunsAsync"/>
    public async IAsyncEnumerable<UnfinishedOccurrence> ListUnfinishedAsync(
        string job, RunFilter filter, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var occurrence in await ReadUnfinishedAsync(job, filter, cancellationToken))
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return occurrence;
        }
    }

    /// <summary>Reads the store, and returns a sequence that expands the stored ranges as it is enumerated.</summary>
    public async Task<IEnumerable<UnfinishedOccurrence>> ReadUnfinishedAsync(
        string job, RunFilter filter, CancellationToken cancellationToken)
    {
        var (observed, _, _) = await ObserveRangeAsync(job, filter, cancellationToken);
        var now = Now;
        return SelectTimes(observed, filter, GetLimits(filter))
            .OrderBy(each => each.Job.Commands.Key, StringComparer.Ordinal)
            .SelectMany(each => each.Job.ListUnfinished(each.Times, now));
    }

    public async Task<PreparedCommand> PrepareRangeRetryAsync(
        string job, RunFilter filter, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (all, state, earlier) = await ObserveRangeAsync(job, filter, cancellationToken);
        ThrowIfDisabled(state);
        var limits = GetLimits(filter);
        var byPause = SelectTimes(all, filter, limits).ToLookup(each => filter.Key is null && each.Job.IsKeyPaused);
        var (runs, requests) = Resolve(job, [.. byPause[false]], each => each.Job.ListRetryable(each.Times));
        // One request for all keys is smaller, because every node reads it with each poll.
        if (filter is { Key: null, HasDates: false } && !byPause.Contains(true))
            requests = [RunRequest.For(limits, keys: null)];

        var observed = all.FindAll(each => !each.IsRemoved);
        var held = byPause[true].Where(each => each.Job.ListRetryable(each.Times).Any()).Select(each => each.Job);
        var command =
            PreparedCommand.Of(runs, () => EnqueueRetriesAsync(job, requests, observed, earlier, cancellationToken));
        return command with { Selection = OmitPaused(held.DistinctBy(each => each.Commands.Key)) };
    }

    public async Task<PreparedCommand> PrepareRangeDismissalAsync(
        string job, RunFilter filter, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (observed, _, earlier) = await ObserveRangeAsync(job, filter, cancellationToken);
        var selected = SelectTimes(observed, filter, GetLimits(filter));
        var (runs, requests) = Resolve(job, selected, each => each.Job.ListDismissible(each.Times));
        return PreparedCommand.Of(
            runs, () => EnqueueDismissalsAsync(job, requests, observed, earlier, cancellationToken));
    }

    /// <summary>Returns the runs that a command affects, and a request for the keys that have the same times.</summary>
    private static (AffectedRuns Runs, List<RunRequest> Requests) Resolve(
        string job, List<SelectedTimes> selected, Func<SelectedTimes, IEnumerable<OccurrenceRange>> listAffected)
    {
        var affected = selected
            .SelectMany(listAffected, (each, range) => (each.Times, Runs: each.Job.Describe(range)))
            .ToList();
        var requests = affected.GroupBy(each => each.Times, each => each.Runs.Key)
            .OrderBy(same => same.Key.From)
            .Select(same => RunRequest.For(same.Key, DescribeKeys(same.Distinct())))
            .ToList();
        ThrowIfTooMany(job, requests.Count);
        var runs = AffectedRuns.Of(affected.ConvertAll(each => each.Runs));
        var unfinished = selected.Sum(each => each.Job.CountUnfinished(each.Times));
        return (runs with { IneligibleCount = unfinished - runs.Count }, requests);
    }

    private List<SelectedTimes> SelectTimes(List<ObservedJob> observed, RunFilter filter, TimeRange limits)
    {
        var now = Now;
        var selected =
            from job in observed
            where job.Matches(filter)
            from times in job.ResolveDates(filter, limits, now)
            select new SelectedTimes(job, times);
        return [.. selected];
    }

    /// <summary>Starts at a whole second, as occurrences do, and ends now, so that no later run is affected.</summary>
    private TimeRange GetLimits(RunFilter filter)
    {
        var now = Now;
        var ticks = Math.Clamp((filter.From ?? Earliest).UtcTicks, Earliest.Ticks, now.AddDays(1).UtcTicks);
        ticks += TimeSpan.TicksPerSecond - 1;
        var from = new DateTimeOffset(ticks - (ticks % TimeSpan.TicksPerSecond), TimeSpan.Zero);
        return new(from, filter.Through < now ? filter.Through.Value.ToUniversalTime() : now);
    }

    private async Task<(List<ObservedJob> Observed, JobState State, JobCommands Commands)> ObserveRangeAsync(
        string job, RunFilter filter, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(filter);
        if (filter.From > filter.Through)
        {
            throw new ArgumentException(
                Invariant($"The range begins at {filter.From:u}, after its end at {filter.Through:u}. Swap the times."),
                nameof(filter));
        }

        if (filter.FromDate > filter.ThroughDate)
        {
            throw new ArgumentException(
                Invariant($"The range begins on {filter.FromDate:O}, after its end on {filter.ThroughDate:O}. ") +
                "Swap the dates.",
                nameof(filter));
        }

        var (state, isPartitioned) = await Jobs.FindAsync(job, cancellationToken);
        var commands = await Store.ReadAsync(cancellationToken);
        var observed = await Jobs.ObserveWithRemovedAsync(state, isPartitioned, commands, cancellationToken);
        ThrowIfUnknownKey(job, filter.Key, observed.Select(each => each.Commands.Key));
        return (observed, state, commands);
    }

    /// <summary>Times of a job or partition that a filter selects.</summary>
    private sealed record SelectedTimes(ObservedJob Job, TimeRange Times);
}
