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

    /// <inheritdoc cref="ILeaderElection.RetryUnfinishedRunsAsync"/>
    public async Task<long> RetryRangeAsync(string job, RunFilter filter, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (observed, state, earlier) = await ObserveRangeAsync(job, filter, cancellationToken);
        ThrowIfDisabled(state);
        observed.RemoveAll(each => each.IsRemoved);
        var (from, through) = GetTimes(filter);
        var count = observed.Where(each => each.Matches(filter)).Sum(each => each.CountRetryable(from, through));
        if (count > 0)
            await EnqueueRetryAsync(job, ToRequest(filter, from, through), observed, earlier, cancellationToken);

        return count;
    }

    /// <inheritdoc cref="ILeaderElection.DismissUnfinishedRunsAsync"/>
    public async Task<long> DismissRangeAsync(string job, RunFilter filter, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (observed, _, earlier) = await ObserveRangeAsync(job, filter, cancellationToken);
        var (from, through) = GetTimes(filter);
        var listing = observed.FindAll(each => each.Matches(filter) && each.CountDismissible(from, through) > 0);
        var request = ToRequest(filter, from, through);
        if (listing.Count > 0)
            await EnqueueDismissalAsync(job, request, listing, observed, earlier, cancellationToken);

        return listing.Sum(each => each.CountDismissible(from, through));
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
