using AspireElection.Partitions;
using AspireElection.Stores;

namespace AspireElection.Jobs;

// Which partitions a run request applies to, and which occurrences it repeats.
internal sealed partial class JobOperator
{
    /// <summary>Returns the requests whose run has started, or whose key the source no longer returns.</summary>
    private static List<RunRequest> FindServed(
        RequestQueue stored, IEnumerable<string> keys, List<ObservedJob> observed)
    {
        var current = keys.Select(stored.Find).ToHashSet();
        var started = observed.Select(each => each.Record.KeyRequest).ToHashSet();
        return [.. stored.Requests.Where(request => !current.Contains(request) || started.Contains(request.Id))];
    }

    private static void ThrowIfUnknownZone(string job, RunTarget target)
    {
        if (target.HasUnknownZone)
        {
            throw new InvalidOperationException(
                $"The key '{UntrustedText.Line(target.Key)}' of the job '{job}' cannot run, because its time zone " +
                $"'{UntrustedText.Line(target.Source!.TimeZone)}' is unknown. Correct it in the key source.");
        }
    }

    /// <inheritdoc cref="RunTarget.ListAll"/>
    private List<RunTarget> ListTargets(
        string job, IEnumerable<PartitionKey>? keys, List<ObservedJob> observed, JobCommands commands) =>
        RunTarget.ListAll(keys, observed, commands.For(job), Jobs.FindOwnWork(job)?.Schedule);

    /// <summary>Describes the run of a leader job. A request during an attempt runs after that.</summary>
    private AffectedRuns DescribeRequestedRun(JobState state)
    {
        var job = ObservedJob.Of(state, default);
        return !job.IsRunning && job.FindUnfinishedOccurrence(Now) is { } time
            ? AffectedRuns.Of([job.Describe(time)])
            : new(Count: 1);
    }

    /// <summary>
    /// Returns a request without an ID for the partitions that are to run. If some have not finished their latest
    /// occurrence, the others are left out, because they would repeat its work under another time.
    /// </summary>
    private async Task<SelectedRuns> SelectPartitionsAsync(
        string job, bool isService, CancellationToken cancellationToken)
    {
        if (isService)
            return new(new(0, RunRequest.AllKeys), AffectedRuns.None, RunSelection.All);

        var now = Now;
        var returned = await Jobs.ListKeysAsync(job, cancellationToken);
        var own = Jobs.FindOwn(job);
        var commands = JobCommands.None;
        List<ObservedJob> observed = [];
        if (own is not { Work.Schedule: not { IsCron: true } })
        {
            commands = await JobCommands.ReadOrNoneAsync(context.Store, context.Election, cancellationToken);
            observed = await Jobs.ObservePartitionsAsync(job, commands, cancellationToken);
        }

        var targets = ListTargets(job, returned.Keys.Values, observed.FindAll(each => !each.IsRemoved), commands);
        var (selected, selection) = SelectForLatestOccurrence(targets, returned, now);
        var unfinished = (
            from target in selected
            let time = target.Observed.FindUnfinishedOccurrence(now)
            where time is not null
            select target.Observed.Describe(time.Value)).ToList();
        if (unfinished.Count == 0)
        {
            var keys = selected.ConvertAll(target => target.Key!);
            var extra = new RunRequest(0, own is { Count: > 0 } ? RunRequest.AllKeys : RunRequest.Describe(keys));
            return new(extra, AffectedRuns.Of([.. keys]), selection);
        }

        // Each partition serves its own occurrence. If that is dismissed first, the latest time still leads back to it.
        var runs = AffectedRuns.Of(unfinished);
        var repair = new RunRequest(0, RunRequest.Describe(unfinished.Select(each => each.Key!))) { IsRepair = true };
        return new(repair with { At = runs.Last }, runs, selection);
    }

    /// <summary>Selects the keys that existed at their latest occurrence, which a run repeats.</summary>
    private static (List<RunTarget> Selected, RunSelection Selection) SelectForLatestOccurrence(
        List<RunTarget> targets, ReturnedKeys returned, DateTimeOffset now)
    {
        var lastDueBeforeEdit = targets.GroupBy(target => $"{target.Schedule}").ToDictionary(
            same => same.Key, same => same.Max(target => target.Observed.FindLastDueBeforeEdit(now)));
        var byOmission = targets.ToLookup(FindOmission);
        var omitted = byOmission.Where(same => same.Key is not null)
            .SelectMany(same => same, (same, target) => (target.Key!, same.Key!.Value));
        return ([.. byOmission[null]], RunSelection.Omitting([.. omitted]));

        Omission? FindOmission(RunTarget target)
        {
            // A key that was added after an edit has no record of it, but its schedule was not due before that either.
            var isNew = !target.Observed.HasRecordedOccurrence && target.Observed.FindLastDueBeforeEdit(now) is null;
            DateTimeOffset?[] times = [target.FindLastDue(now), isNew ? lastDueBeforeEdit[$"{target.Schedule}"] : null];
            var existed = times.OfType<DateTimeOffset>().All(time => returned.ExistedAt(target, time));
            return target.Obstacle ?? (existed ? null : Omission.DidNotExist);
        }
    }

    /// <summary>An extra run repeats the key's latest occurrence, so there must be one.</summary>
    private void ThrowIfNotBegun(string job, RunTarget target)
    {
        if (target.Source is not { Begins: { } begins } key)
            return;

        var now = Now;
        var first = target.Schedule is { } cron ? cron.NextAfter(begins.AddTicks(-1)) : begins;
        var hasBegun = target.Observed.FindLastDueBeforeEdit(now) is { } lastDue
            ? lastDue >= begins
            : first <= now && !(first >= key.Ends);
        if (!hasBegun)
        {
            throw new InvalidOperationException(
                $"The key '{UntrustedText.Line(key.Key)}' of the job '{job}' has had no occurrence since it began at " +
                FormattableString.Invariant($"{begins:u}, so it has nothing to run."));
        }
    }

    /// <summary>A run request that has no ID yet, with what it runs and omits.</summary>
    private sealed record SelectedRuns(RunRequest Scope, AffectedRuns Runs, RunSelection Selection);
}
