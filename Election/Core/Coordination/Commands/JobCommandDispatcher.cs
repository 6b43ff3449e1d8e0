using AspireElection.Migrations;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>A command from the admin API, the election page or the Aspire dashboard.</summary>
/// <param name="Verb">One of the constants.</param>
/// <param name="Job">The job's name.</param>
/// <param name="User">The user's name, for the log and the page.</param>
internal sealed record OperatorCommand(string Verb, string Job, string User)
{
    public const string Run = "run", Pause = "pause", Resume = "resume", Cancel = "cancel", Retry = "retry";

    /// <summary>The verb is separate, so that a request whose key was lost cannot run every partition.</summary>
    public const string RunPartition = $"{PartitionPrefix}{Run}";

    /// <summary>Begins the route of each command for one partition.</summary>
    public const string PartitionPrefix = "partitions/";

    public const string RunOccurrence = "run-occurrence", Dismiss = "dismiss";

    public const string RetryRange = "unfinished/retry", DismissRange = "unfinished/dismiss";

    /// <summary>The key of one partition. Unless <see cref="TakesKey"/>, a job with partitions refuses it.</summary>
    public string? Key { get; init; }

    /// <summary>The occurrence, if <see cref="IsForOccurrence"/>.</summary>
    public DateTimeOffset ScheduledTime { get; init; }

    /// <summary>The unfinished runs, if <see cref="IsForRange"/>.</summary>
    public RunFilter Filter { get; init; } = RunFilter.All;

    public bool TakesKey => Verb is RunPartition or RunOccurrence or Dismiss;

    public bool IsForRange => Verb is RetryRange or DismissRange;

    public bool IsForOccurrence => Verb is Retry or RunOccurrence or Dismiss;
}

/// <summary>What has become of an <see cref="OperatorCommand"/>.</summary>
/// <param name="HasEffect">False after an error, and if the command had nothing to change.</param>
internal sealed record DispatchResult(bool HasEffect)
{
    /// <summary>The stored request of a run.</summary>
    public RunRequest? Request { get; init; }

    public RunSelection Selection { get; init; } = RunSelection.All;

    /// <summary>The number of unfinished runs that a command for a range affects.</summary>
    public long Count { get; init; }

    /// <summary>Why the command was not stored, or null.</summary>
    public Exception? Refusal { get; init; }

    /// <summary>Why it is unknown whether the command was stored, or null.</summary>
    public Exception? Outage { get; init; }
}

/// <summary>Executes an operator's command within a time limit. The callers only word the result.</summary>
internal static class JobCommandDispatcher
{
    /// <summary>It takes no token: a client that disconnects must not leave the outcome unknown.</summary>
    public static async Task<DispatchResult> ExecuteAsync(Candidate node, OperatorCommand command, TimeSpan timeLimit)
    {
        using var limit = new CancellationTokenSource(timeLimit, node.Context.Clock);
        try
        {
            return await StoreAsync(node.Work.Operator, command, limit.Token).AbandonOn(limit.Token);
        }
        catch (Exception exception) when (exception is StoreUnavailableException or OperationCanceledException)
        {
            return new(HasEffect: false) { Outage = exception };
        }
        catch (Exception exception) when (exception is ArgumentException or InvalidOperationException)
        {
            return new(HasEffect: false) { Refusal = exception };
        }
    }

    private static async Task<DispatchResult> StoreAsync(
        JobOperator jobs, OperatorCommand command, CancellationToken limit)
    {
        await RefuseMisplacedKeyAsync(jobs, command, limit);
        switch (command.Verb)
        {
            case OperatorCommand.Run:
                var (request, selection) = await jobs.RunAsync(command.Job, time: null, limit);
                return new(HasEffect: true) { Request = request, Selection = selection };
            case OperatorCommand.RunPartition:
                await jobs.RunPartitionAsync(command.Job, command.Key!, limit);
                return new(HasEffect: true);
            case OperatorCommand.Cancel:
                return new(await jobs.CancelAsync(command.Job, command.User, limit));
            case OperatorCommand.Retry:
                return new(await jobs.RetryAsync(command.Job, command.ScheduledTime, limit));
            case OperatorCommand.RunOccurrence:
                var backfilled = await jobs.BackfillAsync(command.Job, command.ScheduledTime, command.Key, limit);
                return new(HasEffect: true) { Selection = backfilled };
            case OperatorCommand.RetryRange:
                var retried = await jobs.RetryRangeAsync(command.Job, command.Filter, limit);
                return new(HasEffect: retried > 0) { Count = retried };
            case OperatorCommand.DismissRange:
                var dismissed = await jobs.DismissRangeAsync(command.Job, command.Filter, limit);
                return new(HasEffect: dismissed > 0) { Count = dismissed };
            case OperatorCommand.Dismiss:
                return new(await jobs.DismissAsync(command.Job, command.ScheduledTime, command.Key, limit));
            default:
                var pauses = command.Verb == OperatorCommand.Pause;
                var wasPaused = await jobs.SetPausedAsync(command.Job, pauses, command.User, limit);
                return new(HasEffect: wasPaused != pauses);
        }
    }

    /// <summary>
    /// Refuses a command that names one partition but would apply to all. For a job without partitions, a key is
    /// harmless, and may be meant for an API gateway.
    /// </summary>
    private static async Task RefuseMisplacedKeyAsync(
        JobOperator jobs, OperatorCommand command, CancellationToken limit)
    {
        if (command.Key is null || command.TakesKey)
            return;

        // The lookup reads the store, which a request to run the migrations must not need.
        if (command.Job == MigrationJob.JobName)
            return;

        var (_, isPartitioned) = await jobs.Jobs.FindAsync(command.Job, limit);
        if (isPartitioned)
            throw new InvalidOperationException(DescribeMisplacedKey(command));
    }

    private static string DescribeMisplacedKey(OperatorCommand command)
    {
        // A run of one partition cannot replace a retry, because it has a new time.
        if (command.Verb == OperatorCommand.Retry)
        {
            return $"'{command.Verb}' would apply to all unfinished partitions of '{command.Job}', and cannot be " +
                $"limited to one. Omit the key to retry them all, or use '{OperatorCommand.RetryRange}'.";
        }

        return $"'{command.Verb}' would apply to all partitions of '{command.Job}'. " +
            $"To run one partition, use '{OperatorCommand.RunPartition}'.";
    }
}
