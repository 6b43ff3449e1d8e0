using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>What the store has about an election's work.</summary>
internal sealed record StoredWork(IReadOnlyList<JobState> Jobs, JobCatalog? Catalog, JobCommands Commands);

/// <summary>Combines the main ledger with those of the migrations and the job commands, for display.</summary>
internal static class JobStateReader
{
    public static async Task<IReadOnlyList<JobState>> ReadAllAsync(
        ILedger ledger, string election, IReadOnlyList<JobState> initial, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(ledger);
        return (await ReadAsync(ledger, election, initial, cancellationToken)).Jobs;
    }

    /// <param name="ledger">The store.</param>
    /// <param name="election">The name of the main election.</param>
    /// <param name="initial">The states to report for jobs that have no record yet.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    public static async Task<StoredWork> ReadAsync(
        ILedger ledger, string election, IReadOnlyList<JobState> initial, CancellationToken cancellationToken)
    {
        var entries = await ledger.ReadAsync(election, JobState.KeyPrefix, cancellationToken);
        return await CombineAsync(ledger, election, entries, initial, cancellationToken);
    }

    /// <summary>Reads one job without the records of the others. Returns null unless a term's catalog has it.</summary>
    public static async Task<JobState?> ReadListedAsync(
        ILedger ledger, string election, JobState initial, long term, CancellationToken cancellationToken)
    {
        var reads = await Task.WhenAll(
            ledger.ReadAsync(election, JobState.KeyPrefix + initial.Job, cancellationToken).AsTask(),
            ledger.ReadAsync(election, JobCatalog.Key, cancellationToken).AsTask());
        var entries = reads.SelectMany(read => read).ToDictionary(StringComparer.Ordinal);
        var stored = await CombineAsync(ledger, election, entries, [initial], cancellationToken);
        return stored.Jobs.FirstOrDefault(state => state.Job == initial.Job && state.View.Listed?.Term == term);
    }

    private static async Task<StoredWork> CombineAsync(
        ILedger ledger,
        string election,
        IReadOnlyDictionary<string, string> entries,
        IReadOnlyList<JobState> initial,
        CancellationToken cancellationToken)
    {
        var states = entries.Keys.Select(key => key[JobState.KeyPrefix.Length..])
            .Where(job => job != MigrationJob.JobName && IsStateKey(job))
            .Select(job => Describe(job, RecordReader.Read(entries, job), initial))
            .OfType<JobState>()
            .ToList();
        // A job that ran in a later term shows that the job catalog is not the current leader's.
        var catalog = JobCatalog.From(entries);
        if (catalog is not null && states.TrueForAll(state => state.LastTerm <= catalog.Term))
        {
            // No run is expected of a job that only a later build has.
            initial = [.. initial.Select(state => Listed(state) ?? state with { View = JobView.None })];
            states = states.ConvertAll(state =>
                Listed(state) ?? state.WithoutDeadline() with { State = JobState.Removed, NextRun = null });
        }

        // A read makes quorum peers create a Raft group, which an election without work does not need.
        var hasNoWork = states.Count + initial.Count == 0;
        var commands = hasNoWork && StoreCapabilities.Of(ledger).LedgerReadsNeedLeader
            ? JobCommands.None
            : await JobCommands.ReadOrNoneAsync(ledger, election, cancellationToken);
        // Migrations run when a replica starts, which waits for them.
        var migrations = (await MigrationRecord.ReadForDisplayAsync(ledger, election, entries, cancellationToken))
            .ForDisplay(MigrationJob.JobName);
        List<JobState> jobs =
        [
            .. states.Append(migrations?.WithoutDeadline())
                .OfType<JobState>()
                .Concat(initial)
                .DistinctBy(state => state.Job)
                .Select(state => WithControl(state, JobControlRecord.From(entries, state.Job), commands))
                .OrderBy(state => state.Job, StringComparer.Ordinal),
        ];
        return new(jobs, catalog, commands);

        JobState? Listed(JobState state) =>
            catalog.Jobs.ContainsKey(state.Job) ? state with { View = state.View with { Listed = catalog } } : null;
    }

    private static JobState? Describe(string job, JobRecord record, IReadOnlyList<JobState> initial)
    {
        if (!record.IsUnreadable)
            return record.ForDisplay(job);

        // A service has no run that could be lost, so its leader replaces the record.
        var schedule = initial.FirstOrDefault(state => state.Job == job)?.Schedule;
        return schedule == JobState.ServiceSchedule ? null : UnreadableRecord.Describe(job, record, schedule);
    }

    /// <summary>The catalog and a job's other records have a slash in their keys, which no job's name has.</summary>
    private static bool IsStateKey(string key) => !key.Contains('/', StringComparison.Ordinal);

    /// <summary>Adds the later of the pause or resume that a leader has applied and the one that is stored.</summary>
    private static JobState WithControl(JobState state, JobControlRecord applied, JobCommands commands)
    {
        var stored = commands.PauseOf(state.Job);
        var pause = PauseCommand.Later(applied.Pause, stored);
        // No leader may have applied the resume yet.
        var deadline = pause == applied.Pause ? state.View.Deadline : state.View.Deadline?.NotBefore(pause?.At);
        DateTimeOffset?[] resumes = [applied.ResumedAt, pause is { IsPaused: false } ? pause.At : null];
        // The applied copy of a pause may lack its user.
        var current = pause is { IsPaused: true } ? PauseCommand.Later(stored, pause) : null;
        var view = state.View with { Deadline = deadline, ResumedAt = resumes.Max(), Pause = current };
        return (state with { View = view }).WithControl(pause?.IsPaused == true, applied.IsDisabled);
    }
}
