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

    /// <summary>The local date whose occurrences <see cref="RunOccurrence"/> runs instead, or null.</summary>
    public DateOnly? Date { get; init; }

    /// <summary>The unfinished runs, if <see cref="IsForRange"/>.</summary>
    public RunFilter Filter { get; init; } = RunFilter.All;

    /// <summary>Whether to resolve the command without storing it.</summary>
    public bool IsPreview { get; init; }

    /// <summary>The number of runs that the user has confirmed, or null. A command for more is not stored.</summary>
    public long? MaxRuns { get; init; }

    public bool TakesKey => Verb is RunPartition or RunOccurrence or Dismiss;

    public bool IsForRange => Verb is RetryRange or DismissRange;

    /// <summary>Whether the command is also accepted if it changes nothing. A script may repeat it.</summary>
    public bool IsIdempotent => Verb is Pause or Resume;

    public bool IsForOccurrence => Verb is Retry or RunOccurrence or Dismiss;
}

/// <summary>What has become of an <see cref="OperatorCommand"/>.</summary>
/// <param name="HasEffect">False after an error, and if the command had nothing to change.</param>
internal sealed record DispatchResult(bool HasEffect)
{
    /// <summary>The stored request of a run.</summary>
    public RunRequest? Request { get; init; }

    /// <summary>The runs that the command has affected, or would affect.</summary>
    public AffectedRuns Runs { get; init; } = AffectedRuns.None;

    /// <summary>Whether the command is valid and was not stored, because the user has not confirmed its runs.</summary>
    public bool IsUnconfirmed { get; init; }

    /// <summary>What the command has done, or null if it was not stored.</summary>
    public CommandSummary? Summary { get; init; }

    /// <summary>Why the command was not stored, or null.</summary>
    public Exception? Refusal { get; init; }

    /// <summary>Why it is unknown whether the command was stored, or null.</summary>
    public Exception? Outage { get; init; }
}

/// <summary>Executes an operator's command within a time limit. The callers only word the result.</summary>
internal static class JobCommandDispatcher
{
    /// <summary>The summary's write continues after this time, and must not delay the command's result.</summary>
    private static readonly TimeSpan MaxWaitForSummary = TimeSpan.FromSeconds(1);

    /// <summary>It takes no token: a client that disconnects must not leave the outcome unknown.</summary>
    public static async Task<DispatchResult> ExecuteAsync(Candidate node, OperatorCommand command, TimeSpan timeLimit)
    {
        var result = await TryStoreAsync(node, command, timeLimit);
        if (result.Summary is { } summary)
        {
            await DetachedTask.Start(() => node.Work.Operator.TryRecordAsync(command.Job, summary))
                .CompletesWithinAsync(MaxWaitForSummary, node.Context.Clock);
        }

        return result;
    }

    private static async Task<DispatchResult> TryStoreAsync(Candidate node, OperatorCommand command, TimeSpan timeLimit)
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
        var prepared = await PrepareAsync(jobs, command, limit);
        var runs = prepared.Runs.WithOmitted(prepared.Selection);
        var result = new DispatchResult(prepared.HasEffect) { Runs = runs };
        if (!prepared.HasEffect && !command.IsIdempotent)
            return result;
        if (command.IsPreview || runs.Count > command.MaxRuns)
            return result with { IsUnconfirmed = true };

        var request = await prepared.StoreAsync();
        var summary = new CommandSummary(command.Verb, jobs.Now, prepared.HasEffect, runs) { By = command.User };
        return result with { Request = request, Summary = summary };
    }

    private static Task<PreparedCommand> PrepareAsync(
        JobOperator jobs, OperatorCommand command, CancellationToken limit)
    {
        var (job, time) = (command.Job, command.ScheduledTime);
        return command.Verb switch
        {
            OperatorCommand.Run => jobs.PrepareRunAsync(job, time: null, limit),
            OperatorCommand.RunPartition => jobs.PreparePartitionRunAsync(job, command.Key!, limit),
            OperatorCommand.Cancel => jobs.PrepareCancelAsync(job, command.User, limit),
            OperatorCommand.Retry => jobs.PrepareRetryAsync(job, time, limit),
            OperatorCommand.RunOccurrence when command.Date is { } date =>
                jobs.PrepareBackfillAsync(job, date, command.Key, limit),
            OperatorCommand.RunOccurrence => jobs.PrepareBackfillAsync(job, time, command.Key, limit),
            OperatorCommand.Dismiss => jobs.PrepareDismissalAsync(job, time, command.Key, limit),
            OperatorCommand.RetryRange => jobs.PrepareRangeRetryAsync(job, command.Filter, limit),
            OperatorCommand.DismissRange => jobs.PrepareRangeDismissalAsync(job, command.Filter, limit),
            _ => jobs.PreparePauseAsync(job, command.Verb == OperatorCommand.Pause, command.User, limit),
        };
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
