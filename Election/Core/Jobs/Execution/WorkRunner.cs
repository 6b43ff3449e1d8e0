using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// Runs jobs and services in each term of one lease, which is the election's or a partition's. The run-once jobs come
/// first, in order. Each other job then gets a <see cref="JobScheduler"/>, and the services share a
/// <see cref="ServiceSupervisor"/>.
/// </summary>
internal sealed class WorkRunner(WorkContext context, IEnumerable<WorkDefinition> work)
{
    private volatile TermContext? _planned;
    private volatile JobScheduler[] _started = [];

    /// <summary>Called when a term has read its records, and its work can start. Must not block.</summary>
    public Action<Leadership>? OnPlanned { get; init; }

    /// <summary>Called when a service has started or ended. Must not block.</summary>
    public Action? OnServiceChanged { get; init; }

    /// <summary>The jobs and services, in the order in which they were added.</summary>
    public IReadOnlyList<WorkSlot> Slots { get; } = [.. work.Select(definition => new WorkSlot(definition))];

    /// <summary>Whether a term is current and has planned its runs.</summary>
    public bool IsPlanned => _planned is { IsEnding: false };

    /// <summary>The schedulers that the current term has started.</summary>
    public IReadOnlyList<JobScheduler> Schedulers => IsPlanned ? _started : [];

    /// <summary>The run-once job whose run is in progress. Work that has not begun waits for it.</summary>
    public WorkSlot? RunningFirst =>
        Slots.FirstOrDefault(slot => slot is { IsBusy: true, Current: ScheduledJob { RunsFirst: true } });

    public IEnumerable<(string Name, bool IsPaused)> Pauses =>
        Slots.Select(slot => (slot.Definition.Name, context.Commands.For(slot.Definition).IsPaused));

    public WorkSlot? Find(string name) => Slots.FirstOrDefault(slot => slot.Definition.Name == name);

    /// <summary>Returns the run-once jobs that run before a job, followed by that job.</summary>
    public WorkDefinition[] ListRequiredFor(WorkDefinition job) =>
    [
        .. Slots.Select(slot => slot.Definition)
            .TakeWhile(other => other != job)
            .Where(other => other.Schedule is { HoldsBackOtherWork: true }),
        job,
    ];

    /// <summary>Whether the work may run on request. A paused job may, but a paused service may not.</summary>
    public bool AcceptsRequests(WorkSlot slot) => context.Commands.For(slot.Definition) is { IsDisabled: false } known
        && !(known.IsPaused && slot.Definition is ServiceDefinition);

    /// <inheritdoc cref="Candidate.TryRunJob"/>
    public bool TryRun(string name)
    {
        if (!IsPlanned || Find(name) is not { } slot || !AcceptsRequests(slot))
            return false;
        slot.RequestRun();
        context.Commands.NotifyChanged();
        return true;
    }

    public Task RunAsync(Leadership leadership) => RunAsync(new TermContext(context, leadership));

    public Task RunAsync(PartitionContext partition) =>
        RunAsync(new TermContext(context, partition.Leadership, partition));

    private async Task RunAsync(TermContext term)
    {
        var entries = await (term.Partition is null ? PrepareLeaderAsync(term) : PreparePartitionAsync(term));
        var all = Slots.Select((slot, i) => Restore(slot, term, entries, term.Partition?.Index ?? i)).ToList();
        all.ForEach(each => each.Slot.BeginTerm(each));
        var (jobs, services) = (all.OfType<ScheduledJob>().ToList(), all.OfType<SupervisedService>().ToList());
        var others = jobs.FindAll(job => !job.RunsFirst);
        var schedulers = others.ToDictionary(job => job.Name, job => new JobScheduler(term, [job])
        {
            Predecessors = job.Plan.Schedule.Version is null ? [] : [.. jobs.TakeWhile(other => other != job)],
        });
        var waiting = schedulers.Select(s => (Names: new[] { s.Key }, Run: (Func<Task>)(() => Start(s.Value))))
            .ToList();
        if (services.Count > 0)
            waiting.Add(([.. services.Select(s => s.Name)], new ServiceSupervisor(term, services).RunAsync));
        List<Task> running = [];
        var first = new JobScheduler(term, jobs.FindAll(job => job.RunsFirst)) { OnIdle = StartOthers };
        _started = [first];
        _planned = term;
        OnPlanned?.Invoke(term.Leadership);
        await first.RunAsync();
        await Task.WhenAll(running);
        // What a run has left behind must be canceled before the lease is released.
        foreach (var job in jobs)
            await job.TokenCanceled;

        void StartOthers(Func<string, bool> isAdmitted)
        {
            var admitted = waiting.FindAll(loop => loop.Names.Any(isAdmitted));
            waiting.RemoveAll(admitted.Contains);
            running.AddRange(admitted.Select(loop => RunLoggedAsync(loop.Run)));
            foreach (var background in schedulers.Values.Where(scheduler => scheduler.Predecessors.Count > 0))
                background.Wake();
        }

        Task Start(JobScheduler scheduler)
        {
            _started = [.. _started, scheduler];
            return scheduler.RunAsync();
        }

        // A telemetry listener or a lack of memory can make the services' loop throw. The jobs keep running.
        async Task RunLoggedAsync(Func<Task> loop)
        {
            try
            {
                await loop();
            }
            catch (Exception exception)
            {
                ElectionLog.WorkFailed(term.Logger, term.Leadership.Term.Election, term.Leadership.Token, exception);
            }
        }
    }

    private ActiveWork Restore(
        WorkSlot slot, TermContext term, IReadOnlyDictionary<string, string>? entries, int position)
    {
        if (slot.Definition.IsService)
            return new SupervisedService(slot, term, new(slot.Definition, term, entries), position, OnServiceChanged);
        var record = RecordReader.Read(entries!, slot.Definition.Name);
        var existed = record.State is not null || record.IsUnreadable;
        var job = new ScheduledJob(slot, term, new(slot.Definition, term, record, entries), position, existed)
        {
            HasUnreadableRecord = record.IsUnreadable,
        };
        if (!existed && term.Partition is null && !MayHaveLostRecord(slot, term, entries!))
            job.ListEarlierOccurrences();

        return job;
    }

    /// <summary>A store that has lost its ledger has also lost the lease, so the last term had no handover.</summary>
    private static bool MayHaveLostRecord(WorkSlot slot, TermContext term, IReadOnlyDictionary<string, string> entries)
    {
        var followsFailover = term.Leadership.Succession is { Previous: not null, WasHandedOver: false };
        return slot.HasSeenRecord || (entries.Count == 0 && followsFailover);
    }

    private async Task<IReadOnlyDictionary<string, string>?> PrepareLeaderAsync(TermContext term)
    {
        // The commands are read concurrently with the records, so that they do not delay a failover.
        var firstRead = context.Commands.TryReadAsync(term.Stopping);
        var entries = await ReadRecordsAsync(term);
        foreach (var job in Slots.Select(slot => slot.Definition).OfType<JobDefinition>())
        {
            job.MarkOutdated(isUrgent: true);
            await job.PollAsync();
        }

        // The records have just been read, so a second failure is specific to the commands, such as a permission that
        // does not cover their election. The work then runs by the commands that the last leader recorded.
        await ReadAgainIfFailedAsync().CompletesWithinAsync(RequestTimeout.Max, term.Election.Clock, term.Stopping);
        // A run that finishes during a handover can still be canceled. The handover does not wait for a poll.
        _ = context.Commands.PollAsync(term.Leadership.Ended);
        return entries;

        async Task<bool> ReadAgainIfFailedAsync() =>
            await firstRead || await context.Commands.TryReadAsync(term.Stopping);
    }

    /// <summary>Returns null if the records are not needed. The node already polls the commands.</summary>
    private async Task<IReadOnlyDictionary<string, string>?> PreparePartitionAsync(TermContext term)
    {
        var definition = Slots[0].Definition;
        // A service needs its record only to count crashes, and a handover rules one out.
        if (definition is ServiceDefinition)
            return term.Leadership.Succession.WasHandedOver ? null : await ReadRecordsAsync(term);
        // Thousands of terms may begin together, so they share the node's next poll.
        ((JobDefinition)definition).MarkOutdated(isUrgent: false);
        var entries = await ReadRecordsAsync(term);
        // Since the last poll, a run may have been canceled, or the store may have lost that a request was served.
        var commands = context.Commands.For(definition, term.Partition!.Key);
        var record = RecordReader.Read(entries, definition.Name);
        var isRequested = commands.RequestApplies && commands.Request > record.Control.RunRequest;
        var isQueued = commands.KeyRequest?.Id > record.KeyRequest ||
            commands.Retries?.Requests.Any(retry => retry.Id > record.ServedRetry) == true ||
            commands.Backfills?.ListAfter(record.ServedBackfill, commands.Key).Any() == true;
        if (isRequested || isQueued || record.State?.Plan?.Current is not null)
            await context.Commands.RefreshAsync()
                .CompletesWithinAsync(RequestTimeout.Max, term.Election.Clock, term.Stopping);
        return entries;
    }

    /// <summary>Retries for as long as the term lasts. Without the records, a run-once job would be repeated.</summary>
    private async Task<IReadOnlyDictionary<string, string>> ReadRecordsAsync(TermContext term)
    {
        var (election, hasWarned) = (term.Leadership.Term.Election, false);
        while (true)
        {
            try
            {
                using var call = term.Leadership.Isolate(term.Stopping);
                return await context.Ledger.ReadAsync(election, JobState.KeyPrefix, call.Token);
            }
            catch (Exception exception) when (!term.Stopping.IsCancellationRequested)
            {
                // The candidate logs a store outage, and the term ends if the outage persists. A damaged ledger is no
                // outage, so nothing else explains why the work does not run.
                if (!hasWarned && exception is StoreUnavailableException { IsUnsuitable: true })
                {
                    hasWarned = true;
                    ElectionLog.LedgerUnreadable(term.Logger, election, exception.Message);
                }

                await Task.Delay(term.Election.Times.RetryPeriod, term.Election.Clock, term.Stopping);
            }
        }
    }
}
