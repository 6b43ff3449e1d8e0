using AspireElection.Stores;
using AspireElection.Timing;
using static System.FormattableString;

namespace AspireElection.Jobs;

// The commands that name a cron occurrence and the partitions to which they apply: retries and dismissals.
internal sealed partial class JobOperator
{
    /// <summary>Every node reads the keys of the waiting commands with each poll.</summary>
    private const int MaxQueuedKeys = PartitionElections.MaxPartitions * 3;

    public async Task<PreparedCommand> PrepareRetryAsync(
        string job, DateTimeOffset scheduledTime, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (state, isPartitioned) = await Jobs.FindAsync(job, cancellationToken);
        var now = Now;
        if (scheduledTime > now)
            throw new ArgumentException(
                $"The time {scheduledTime:u} is in the future. Pass a scheduled time of the job's unfinished runs.",
                nameof(scheduledTime));

        var earlier = await Store.ReadAsync(cancellationToken);
        var all = await Jobs.ObserveWithRemovedAsync(state, isPartitioned, earlier, cancellationToken);
        var observed = all.FindAll(each => !each.IsRemoved);
        var schedule = FindCronSchedule(job, observed);
        ThrowIfDisabled(state);
        var byRetry =
            all.ToLookup(each => !each.IsRemoved && each.CanRetry(InEffectFor(each, schedule), scheduledTime, now));
        var retried = byRetry[true].Where(each => !each.IsKeyPaused).ToList();
        var runs = AffectedRuns.Of(retried.ConvertAll(Describe)) with
        {
            IneligibleCount = byRetry[false].Sum(each => each.FindUnfinished(scheduledTime)?.Count ?? 0),
        };
        var hasPausedKey = observed.Exists(each => each.IsKeyPaused);
        var keys = hasPausedKey ? DescribeKeys(retried.Select(each => each.Commands.Key)) : null;
        var retry = new RunRequest(0, keys) { At = scheduledTime };
        var command =
            PreparedCommand.Of(runs, () => EnqueueRetriesAsync(job, [retry], observed, earlier, cancellationToken));
        return command with { Selection = OmitPaused(byRetry[true]) };

        // An occurrence that is not recorded yet belongs to the current schedule.
        KeyOccurrences Describe(ObservedJob each) => each.FindUnfinished(scheduledTime) is { IsSpan: false } found
            ? each.Describe(found)
            : each.Describe(scheduledTime.ToUniversalTime());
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

        var keys = DescribeKeys(listing.Select(each => each.Commands.Key));
        var request = new RunRequest(0, keys) { At = scheduledTime.ToUniversalTime() };
        return PreparedCommand.Of(
            AffectedRuns.Of(listing.ConvertAll(each => each.Describe(each.FindUnfinished(scheduledTime)!))),
            () => EnqueueDismissalsAsync(job, [request], observed, earlier, cancellationToken));
    }

    private static long IdOf(RunRequest request) => request.Id;

    /// <summary>Returns null for the leader. The order makes equal sets equal texts, which are stored once.</summary>
    private static string? DescribeKeys(IEnumerable<string?> keys) =>
        RunRequest.Describe(keys.OfType<string>().Order(StringComparer.Ordinal)) is { Length: > 0 } text ? text : null;

    private static RunSelection OmitPaused(IEnumerable<ObservedJob> jobs) => RunSelection.Omitting(
        [.. jobs.Where(each => each.IsKeyPaused).Select(each => (each.Commands.Key!, Omission.IsPaused))]);

    /// <summary>Returns this node's schedule in a key's zone, or null if the record has another.</summary>
    private static JobSchedule? InEffectFor(ObservedJob job, JobSchedule? own)
    {
        var schedule = own?.InZone(job.Commands.Listing?.TimeZone);
        return job.Record.State is not { } state || state.Schedule == schedule?.ToString() ? schedule : null;
    }

    private static void ThrowIfTooMany(string job, int requests)
    {
        if (requests > RequestQueue.MaxCount)
        {
            throw new InvalidOperationException(
                $"The command for the job '{job}' covers more than {RequestQueue.MaxCount} different times. Limit it " +
                "to one time or one key.");
        }
    }

    private static void ThrowIfUnknownKey(string job, string? key, IEnumerable<string?> keys)
    {
        if (key is not null && !keys.Contains(key))
            throw new ArgumentException($"The job '{job}' has no partition '{UntrustedText.Line(key)}'.", nameof(key));
    }

    /// <summary>Returns the cron schedule in this node's build, or null if only the store knows of one.</summary>
    private JobSchedule? FindCronSchedule(string job, List<ObservedJob> observed)
    {
        var own = Jobs.FindOwnWork(job);
        if (own?.Schedule is { IsCron: true } cron)
            return cron;

        var stored = observed.Select(each => each.Record.State).OfType<JobState>().ToList();
        var isUnknown = own is null && stored.Count == 0;
        if (isUnknown || stored.Exists(state => state.HasCronSchedule))
            return null;

        throw new ArgumentException(
            $"'{job}' of election '{context.Election}' has no cron schedule, so it has no occurrence to retry. " +
            $"Use {nameof(ILeaderElection.RunJobAsync)} instead.",
            nameof(job));
    }

    private Task EnqueueRetriesAsync(
        string job, List<RunRequest> retries, List<ObservedJob> observed, JobCommands earlier, CancellationToken token)
    {
        var now = Now;
        var served = earlier.RetriesOf(job).Requests.Where(other => !observed.Exists(each => each.Awaits(other, now)));
        return EnqueueAsync(
            new("retry", commands => commands.RetriesOf(job), queue => JobCommands.ToRetriesEntry(job, queue)),
            job,
            retries,
            [.. served],
            token);
    }

    private Task EnqueueDismissalsAsync(
        string job,
        List<RunRequest> dismissals,
        List<ObservedJob> observed,
        JobCommands earlier,
        CancellationToken cancellationToken)
    {
        var served = earlier.DismissalsOf(job).Requests
            .ExceptBy(observed.SelectMany(each => each.WaitingDismissals).Select(IdOf), IdOf);
        return EnqueueAsync(
            new("dismiss", commands => commands.DismissalsOf(job), queue => JobCommands.ToDismissalsEntry(job, queue)),
            job,
            dismissals,
            [.. served],
            cancellationToken);
    }

    /// <summary>Adds requests in one write, replaces equal ones, and removes those that have been served.</summary>
    private Task EnqueueAsync(
        OccurrenceQueue queue,
        string job,
        List<RunRequest> requests,
        List<RunRequest> served,
        CancellationToken cancellationToken)
    {
        var times = requests is [{ Through: null } only]
            ? Invariant($"{only.At:u}")
            : Invariant($"{requests.Min(each => each.At)!.Value.AddTicks(1):u} through {requests.Max(EndOf):u}");
        return WriteAsync($"{queue.Verb} {times} of", job, Add, cancellationToken);

        List<(string Key, string Value)> Add(Term term, JobCommands commands)
        {
            var stored = queue.Read(commands);
            // A write that is repeated may already have been served.
            if (stored.Requests.Any(other => requests.Exists(own => own.Id == other.Id && AreEqual(own, other))))
                return [];

            var first = NextId(job, term, stored.Id);
            requests = [.. requests.Select((request, index) => request with { Id = first + index })];
            var open = stored.Requests.ExceptBy(served.Select(IdOf), IdOf)
                .Where(other => !requests.Exists(own => AreEqual(own, other)))
                .ToList();
            var added = new RequestQueue(requests[^1].Id, [.. open, .. requests]);
            var keys = added.Pack().Requests.Sum(each => RunRequest.CountOf(each.Keys ?? ""));
            if (added.Requests.Count > RequestQueue.MaxCount || keys > MaxQueuedKeys)
                throw new InvalidOperationException(
                    $"{open.Count} commands to {queue.Verb} an occurrence of the job '{job}' are waiting, and " +
                    "there is no room for another. Try again later.");

            return [queue.ToEntry(added)];
        }

        static DateTimeOffset? EndOf(RunRequest request) => request.Through ?? request.At;

        static bool AreEqual(RunRequest one, RunRequest other) =>
            (one.At, one.Through, one.Keys) == (other.At, other.Through, other.Keys);
    }

    private sealed record OccurrenceQueue(
        string Verb, Func<JobCommands, RequestQueue> Read, Func<RequestQueue, (string Key, string Value)> ToEntry);
}
