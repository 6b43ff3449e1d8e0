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
        var (from, through) = GetTimes(filter);
        var now = Now;
        return observed.Where(each => each.Matches(filter))
            .OrderBy(each => each.Commands.Key, StringComparer.Ordinal)
            .SelectMany(each => each.ListUnfinished(from, through, now));
    }

    public async Task<PreparedCommand> PrepareRangeRetryAsync(
        string job, RunFilter filter, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (all, state, earlier) = await ObserveRangeAsync(job, filter, cancellationToken);
        ThrowIfDisabled(state);
        var (from, through) = GetTimes(filter);
        var observed = all.FindAll(each => !each.IsRemoved);
        var matching = all.FindAll(each => each.Matches(filter));
        var runs = FindRuns(matching, from, through, each => each.IsRemoved ? [] : each.ListRetryable(from, through));
        return PreparedCommand.Of(
            runs, () => EnqueueRetryAsync(job, ToRequest(filter, from, through), observed, earlier, cancellationToken));
    }

    public async Task<PreparedCommand> PrepareRangeDismissalAsync(
        string job, RunFilter filter, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (observed, _, earlier) = await ObserveRangeAsync(job, filter, cancellationToken);
        var (from, through) = GetTimes(filter);
        var matching = observed.FindAll(each => each.Matches(filter));
        var listing = matching.FindAll(each => each.ListDismissible(from, through).Any());
        var request = ToRequest(filter, from, through);
        return PreparedCommand.Of(
            FindRuns(matching, from, through, each => each.ListDismissible(from, through)),
            () => EnqueueDismissalAsync(job, request, listing, observed, earlier, cancellationToken));
    }

    private static AffectedRuns FindRuns(
        List<ObservedJob> jobs,
        DateTimeOffset from,
        DateTimeOffset through,
        Func<ObservedJob, IEnumerable<OccurrenceRange>> listAffected)
    {
        var runs = AffectedRuns.Of([.. jobs.SelectMany(listAffected, (job, range) => (job.Commands.Key, range))]);
        return runs with { Spared = jobs.Sum(job => job.CountUnfinished(from, through)) - runs.Count };
    }

    private static RunRequest ToRequest(RunFilter filter, DateTimeOffset from, DateTimeOffset through) =>
        new(0, filter.Key is null ? null : DescribeKeys([filter.Key])) { At = from.AddTicks(-1), Through = through };

    /// <summary>Starts at a whole second, as occurrences do, and ends now, so that no later run is affected.</summary>
    private (DateTimeOffset From, DateTimeOffset Through) GetTimes(RunFilter filter)
    {
        var now = Now;
        var ticks = Math.Clamp((filter.From ?? Earliest).UtcTicks, Earliest.Ticks, now.AddDays(1).UtcTicks);
        ticks += TimeSpan.TicksPerSecond - 1;
        var from = new DateTimeOffset(ticks - (ticks % TimeSpan.TicksPerSecond), TimeSpan.Zero);
        return (from, filter.Through < now ? filter.Through.Value.ToUniversalTime() : now);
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

        var (state, isPartitioned) = await Jobs.FindAsync(job, cancellationToken);
        var commands = await Store.ReadAsync(cancellationToken);
        var observed = await Jobs.ObserveWithRemovedAsync(state, isPartitioned, commands, cancellationToken);
        ThrowIfUnknownKey(job, filter.Key, observed.Select(each => each.Commands.Key));
        return (observed, state, commands);
    }
}
