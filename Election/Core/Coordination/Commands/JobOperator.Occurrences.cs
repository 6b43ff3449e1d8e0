using AspireElection.Stores;
using AspireElection.Timing;
using static System.FormattableString;

namespace AspireElection.Jobs;

// The commands that name a cron occurrence and the partitions to which they apply: backfills, retries, dismissals.
internal sealed partial class JobOperator
{
    /// <summary>Every node reads the keys of the waiting commands with each poll.</summary>
    private const int MaxQueuedKeys = PartitionElections.MaxPartitions * 3;

    public async Task<PreparedCommand> PrepareBackfillAsync(
        string job, DateTimeOffset scheduledTime, string? key, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (state, isPartitioned) = await Jobs.FindAsync(job, cancellationToken);
        var earlier = await Store.ReadAsync(cancellationToken);
        var observed = await Jobs.ObserveAsync(state, isPartitioned, earlier, cancellationToken);
        ThrowIfNoPastOccurrence(job, scheduledTime, observed);
        ThrowIfDisabled(state);
        var listed = isPartitioned ? await Jobs.ListKeysAsync(job, cancellationToken) : ListedKeys.None;
        var keys = listed.Keys.Keys;
        ThrowIfUnknownKey(job, key, keys);
        if (isPartitioned && listed.Keys.Count == 0)
            throw new InvalidOperationException($"The job '{job}' has no partitions to run. Check its key source.");

        if (key is not null && !listed.Keys[key].Includes(scheduledTime))
        {
            throw new ArgumentException(
                Invariant($"The time {scheduledTime:u} is before the beginning or after the end of the key ") +
                $"'{UntrustedText.Line(key)}' of the job '{job}'. Correct the key's times, or pass another occurrence.",
                nameof(scheduledTime));
        }

        var (selected, selection) =
            key is null ? listed.Select(scheduledTime, observed) : ([key], RunSelection.All);

        // A key that is not planned yet has served nothing.
        var commandsFor = earlier.For(job);
        var unplanned = keys.Except(observed.Select(each => each.Commands.Key))
            .Select(each => ObservedJob.Of(state: null, commandsFor(each)));
        var served = earlier.BackfillsOf(job).Requests
            .ExceptBy(observed.Concat(unplanned).SelectMany(each => each.WaitingBackfills).Select(IdOf), IdOf);
        var scope = isPartitioned ? DescribeKeys(selected) : null;
        var command = PreparedCommand.Of(() => EnqueueAsync(
            new("run", commands => commands.BackfillsOf(job), queue => JobCommands.ToBackfillsEntry(job, queue)),
            job,
            new RunRequest(0, scope) { At = scheduledTime.ToUniversalTime() },
            [.. served],
            cancellationToken));
        var runs = AffectedRuns.Of(isPartitioned ? [.. selected] : [null], scheduledTime);
        return command with { Runs = runs, Selection = selection };
    }

    public async Task<PreparedCommand> PrepareDismissalAsync(
        string job, DateTimeOffset scheduledTime, string? key, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (state, isPartitioned) = await Jobs.FindAsync(job, cancellationToken);
        var earlier = await Store.ReadAsync(cancellationToken);
        var observed = await Jobs.ObserveWithRemovedAsync(state, isPartitioned, earlier, cancellationToken);
        ThrowIfUnknownKey(job, key, observed.Select(each => each.Commands.Key));
        var listing = observed.FindAll(each =>
            (key is null || each.Commands.Key == key) && each.FindUnfinished(scheduledTime) is not null);
        if (listing.Exists(each => each.IsAttempting(scheduledTime)))
            throw new InvalidOperationException(
                Invariant($"The job '{job}' is still attempting the occurrence of {scheduledTime:u}. ") +
                "Cancel the run first, or wait until it has ended.");

        var request = new RunRequest(0, Keys: null) { At = scheduledTime.ToUniversalTime() };
        return PreparedCommand.Of(
            AffectedRuns.Of(listing.ConvertAll(each => (each.Commands.Key, each.FindUnfinished(scheduledTime)!))),
            () => EnqueueDismissalAsync(job, request, listing, observed, earlier, cancellationToken));
    }

    private static long IdOf(RunRequest request) => request.Id;

    /// <summary>The order makes equal sets of keys equal texts, which the queue stores once.</summary>
    private static string DescribeKeys(IEnumerable<string> keys) =>
        RunRequest.Describe(keys.Order(StringComparer.Ordinal));

    private static void ThrowIfUnknownKey(string job, string? key, IEnumerable<string?> keys)
    {
        if (key is not null && !keys.Contains(key))
            throw new ArgumentException($"The job '{job}' has no partition '{UntrustedText.Line(key)}'.", nameof(key));
    }

    private void ThrowIfNoPastOccurrence(string job, DateTimeOffset scheduledTime, List<ObservedJob> observed)
    {
        var schedules = ListCronSchedules(job, observed);
        if (schedules.Count == 0)
            throw new ArgumentException(
                $"'{job}' of election '{context.Election}' has no cron schedule that this node knows, so it has no " +
                $"occurrence to run. Use {nameof(ILeaderElection.RunJobAsync)} instead.",
                nameof(job));

        if (scheduledTime > Now || JobState.NullIfImplausible(scheduledTime) is null)
            throw new ArgumentException(
                Invariant($"The time {scheduledTime:u} is in the future, or too far in the past. ") +
                $"Pass a past occurrence of the job '{job}'.",
                nameof(scheduledTime));

        if (!schedules.Exists(schedule => schedule.HasOccurrenceAt(scheduledTime)))
            throw new ArgumentException(
                Invariant($"The time {scheduledTime:u} is not an occurrence of the job '{job}', whose schedule is ") +
                Invariant($"'{schedules[0]}'. The next one is {schedules[0].NextAfter(scheduledTime):u}."),
                nameof(scheduledTime));
    }

    /// <summary>The recorded schedules are those in effect, whatever this node's build or configuration has.</summary>
    private List<JobSchedule> ListCronSchedules(string job, List<ObservedJob> observed)
    {
        var recorded = observed.Select(each => each.Record.State?.Schedule).OfType<string>().Distinct().ToList();
        if (recorded.Count > 0)
            return [.. recorded.Select(JobSchedule.ParseCron).OfType<JobSchedule>()];

        var own = Jobs.FindOwn(job)?.Work ?? Workload.Find(job);
        return own?.Schedule is { IsCron: true } cron ? [cron] : [];
    }

    private Task EnqueueRetryAsync(
        string job, RunRequest retry, List<ObservedJob> observed, JobCommands earlier, CancellationToken token)
    {
        var now = Now;
        var served = earlier.RetriesOf(job).Requests.Where(other => !observed.Exists(each => each.Awaits(other, now)));
        return EnqueueAsync(
            new("retry", commands => commands.RetriesOf(job), queue => JobCommands.ToRetriesEntry(job, queue)),
            job,
            retry,
            [.. served],
            token);
    }

    /// <summary>Stores a dismissal for the partitions that list something of it.</summary>
    private Task EnqueueDismissalAsync(
        string job,
        RunRequest dismissal,
        List<ObservedJob> listing,
        List<ObservedJob> observed,
        JobCommands earlier,
        CancellationToken cancellationToken)
    {
        var served = earlier.DismissalsOf(job).Requests
            .ExceptBy(observed.SelectMany(each => each.WaitingDismissals).Select(IdOf), IdOf);
        var keys = listing.Select(each => each.Commands.Key).OfType<string>().ToList();
        return EnqueueAsync(
            new("dismiss", commands => commands.DismissalsOf(job), queue => JobCommands.ToDismissalsEntry(job, queue)),
            job,
            dismissal with { Keys = keys.Count > 0 ? DescribeKeys(keys) : null },
            [.. served],
            cancellationToken);
    }

    /// <summary>Adds a request, which replaces an equal one, and removes those that have been served.</summary>
    private Task EnqueueAsync(
        OccurrenceQueue queue,
        string job,
        RunRequest request,
        List<RunRequest> served,
        CancellationToken cancellationToken)
    {
        var times = request.Through is { } through
            ? Invariant($"{request.At!.Value.AddTicks(1):u} through {through:u}")
            : Invariant($"{request.At:u}");
        return WriteAsync($"{queue.Verb} {times} of", job, Add, cancellationToken);

        List<(string Key, string Value)> Add(Term term, JobCommands commands)
        {
            var stored = queue.Read(commands);
            // A write that is repeated may already have been served.
            if (stored.Requests.Any(other => other.Id == request.Id && IsEqual(other)))
                return [];

            request = request with { Id = NextId(job, term, stored.Id) };
            var open = stored.Requests.ExceptBy(served.Select(IdOf), IdOf).Where(other => !IsEqual(other));
            var added = new RequestQueue(request.Id, [.. open, request]);
            var keys = added.Pack().Requests.Sum(each => RunRequest.CountOf(each.Keys ?? ""));
            if (added.Requests.Count > RequestQueue.MaxCount || keys > MaxQueuedKeys)
                throw new InvalidOperationException(
                    $"{added.Requests.Count - 1} commands to {queue.Verb} an occurrence of the job '{job}' are " +
                    "waiting, and there is no room for another. Try again later.");

            return [queue.ToEntry(added)];
        }

        bool IsEqual(RunRequest other) =>
            (other.At, other.Through, other.Keys) == (request.At, request.Through, request.Keys);
    }

    private sealed record OccurrenceQueue(
        string Verb, Func<JobCommands, RequestQueue> Read, Func<RequestQueue, (string Key, string Value)> ToEntry);
}
