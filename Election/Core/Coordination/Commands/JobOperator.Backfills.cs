using AspireElection.Stores;
using AspireElection.Timing;
using static System.FormattableString;

namespace AspireElection.Jobs;

// The commands that run past occurrences, whether or not they have succeeded.
internal sealed partial class JobOperator
{
    /// <summary>Runs the job, or those of its keys whose schedules have an occurrence at the time.</summary>
    public Task<PreparedCommand> PrepareBackfillAsync(
        string job, DateTimeOffset scheduledTime, string? key, CancellationToken cancellationToken)
    {
        var isPast = scheduledTime <= Now && JobState.NullIfImplausible(scheduledTime) is not null;
        var backfill = new Backfill(Invariant($"The time {scheduledTime:u}"), isPast, NeedsHistory: false)
        {
            Parameter = nameof(scheduledTime),
            ListOccurrences = target => target.ListOccurrencesAt(scheduledTime),
            ExplainMismatch = schedule => Invariant(
                $"is not an occurrence of the job '{job}', whose schedule is '{schedule}'. ") +
                Invariant($"The next one is {schedule.NextAfter(scheduledTime):u}."),
        };
        return PrepareBackfillAsync(job, backfill, key, cancellationToken);
    }

    /// <summary>Runs the job, or each of its keys, for its past occurrences on a date in its own time zone.</summary>
    public Task<PreparedCommand> PrepareBackfillAsync(
        string job, DateOnly date, string? key, CancellationToken cancellationToken)
    {
        var now = Now;
        // A zone is less than a day ahead of UTC.
        var isPast = date <= DateOnly.FromDateTime(now.UtcDateTime).AddDays(1) && date.Year > 2000;
        var backfill = new Backfill(Invariant($"The date {date:O}"), isPast, NeedsHistory: true)
        {
            Parameter = nameof(date),
            ListOccurrences = target => target.ListOccurrencesOn(date, now),
            ExplainMismatch = schedule => $"has no past occurrence of the job '{job}', whose schedule is '{schedule}'.",
        };
        return PrepareBackfillAsync(job, backfill, key, cancellationToken);
    }

    /// <summary>Returns one request for each time, oldest first.</summary>
    private static List<RunRequest> ToBackfillRequests(List<(RunTarget Target, KeyOccurrences Run)> runs)
    {
        // An owner derives the date of an earlier schedule's occurrence from its offset.
        var requests =
            from each in runs
            let isCurrent = each.Target.Schedule!.HasOccurrenceAt(each.Run.First)
            let time = isCurrent ? each.Run.First.ToUniversalTime() : each.Run.First
            group each.Run.Key by (Time: time, time.Offset) into same
            orderby same.Key.Time
            select new RunRequest(0, DescribeKeys(same)) { At = same.Key.Time };
        return [.. requests];
    }

    private async Task<PreparedCommand> PrepareBackfillAsync(
        string job, Backfill backfill, string? key, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var (state, isPartitioned) = await Jobs.FindAsync(job, cancellationToken);
        var earlier = await Store.ReadAsync(cancellationToken);
        var observed = isPartitioned && backfill.NeedsHistory
            ? await Jobs.ObserveWithHistoryAsync(job, _ => true, earlier, cancellationToken)
            : await Jobs.ObserveAsync(state, isPartitioned, earlier, cancellationToken);
        var returned = isPartitioned ? await Jobs.ListKeysAsync(job, cancellationToken) : ReturnedKeys.None;
        var all = ListTargets(job, isPartitioned ? returned.Keys.Values : null, observed, earlier);
        ThrowIfUnknownKey(job, key, returned.Keys.Keys);
        if (all.Count == 0)
            throw new InvalidOperationException($"The job '{job}' has no partitions to run. Check its key source.");

        var targets = all.FindAll(target => key is null || target.Key == key);
        if (key is not null)
            ThrowIfUnknownZone(job, targets[0]);

        var due = ListDue(job, backfill, targets);
        ThrowIfDisabled(state);
        var (runs, selection) = key is null ? SelectForBackfill(due, returned) : SelectNamed(job, backfill, due[0]);
        var requests = ToBackfillRequests(runs);
        ThrowIfTooMany(job, requests.Count);

        // A key that is not planned yet has served nothing.
        var waiting = observed.Concat(all.Select(each => each.Observed)).SelectMany(each => each.WaitingBackfills);
        var served = earlier.BackfillsOf(job).Requests.ExceptBy(waiting.Select(IdOf), IdOf);
        var queue = new OccurrenceQueue(
            "run", commands => commands.BackfillsOf(job), added => JobCommands.ToBackfillsEntry(job, added));
        var command = PreparedCommand.Of(
            AffectedRuns.Of(runs.ConvertAll(each => each.Run)),
            () => EnqueueAsync(queue, job, requests, [.. served], cancellationToken));
        return command with { Selection = selection };
    }

    /// <summary>Finds each target's occurrences, and throws unless any has one.</summary>
    private List<DueRuns> ListDue(string job, Backfill backfill, List<RunTarget> targets)
    {
        if (targets.Find(target => target.Schedule is not null)?.Schedule is not { } schedule)
        {
            throw new ArgumentException(
                $"'{job}' of election '{context.Election}' has no cron schedule that this node knows, so it has no " +
                $"occurrence to run. Use {nameof(ILeaderElection.RunJobAsync)} instead.",
                nameof(job));
        }

        if (!backfill.IsPast)
        {
            throw backfill.Refuse(
                $"is in the future, or too far in the past. Pass a past occurrence of the job '{job}'.");
        }

        var due = targets.ConvertAll(target =>
        {
            var runs = backfill.ListOccurrences(target).Take(RequestQueue.MaxCount + 1).ToList();
            ThrowIfTooMany(job, runs.Count);
            return new DueRuns(target, runs);
        });
        if (due.Exists(each => each.Runs.Count > 0))
            return due;

        var hasOtherZones = targets.Exists(target => target.Schedule?.Zone!.Id != schedule.Zone!.Id);
        var others = hasOtherZones ? " No key in another time zone was due then either." : "";
        throw backfill.Refuse(backfill.ExplainMismatch(schedule) + others);
    }

    private static (List<(RunTarget Target, KeyOccurrences Run)> Runs, RunSelection Selection) SelectForBackfill(
        List<DueRuns> due, ReturnedKeys returned)
    {
        List<(RunTarget, KeyOccurrences)> selected = [];
        List<(string, Omission)> omitted = [];
        foreach (var (target, runs) in due)
        {
            var existing = runs.FindAll(run => returned.ExistedAt(target, run.First));
            if (target.Obstacle is { } obstacle)
                omitted.Add((target.Key!, obstacle));
            else if (existing.Count == 0)
                omitted.Add((target.Key!, runs.Count == 0 ? Omission.WasNotDue : Omission.DidNotExist));
            else
                selected.AddRange(existing.Select(run => (target, run)));
        }

        return (selected, RunSelection.Omitting(omitted));
    }

    /// <summary>A key that is named also runs if it is paused, or if the source first returned it later.</summary>
    private static (List<(RunTarget Target, KeyOccurrences Run)> Runs, RunSelection Selection) SelectNamed(
        string job, Backfill backfill, DueRuns due)
    {
        var key = due.Target.Source!;
        var runs = due.Runs.FindAll(run => key.Includes(run.First));
        if (runs.Count == 0)
        {
            throw backfill.Refuse(
                $"is before the beginning or after the end of the key '{UntrustedText.Line(key.Key)}' of the job " +
                $"'{job}'. Correct the key's times, or pass another occurrence.");
        }

        return (runs.ConvertAll(run => (due.Target, run)), RunSelection.All);
    }

    /// <summary>The time or the date of a backfill.</summary>
    /// <param name="Subject">Names it at the beginning of a sentence.</param>
    /// <param name="IsPast">Whether it can have past occurrences.</param>
    /// <param name="NeedsHistory">Whether the occurrences depend on each partition's past runs.</param>
    private sealed record Backfill(string Subject, bool IsPast, bool NeedsHistory)
    {
        /// <summary>The name of the argument that has the time or the date.</summary>
        public required string Parameter { get; init; }

        public required Func<RunTarget, IEnumerable<KeyOccurrences>> ListOccurrences { get; init; }

        /// <summary>Continues the <see cref="Subject"/> if a schedule has no such occurrence.</summary>
        public required Func<JobSchedule, string> ExplainMismatch { get; init; }

        public ArgumentException Refuse(string reason) => new($"{Subject} {reason}", Parameter);
    }

    private sealed record DueRuns(RunTarget Target, List<KeyOccurrences> Runs);
}
