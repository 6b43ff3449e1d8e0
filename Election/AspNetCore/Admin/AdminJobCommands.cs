using System.Globalization;
using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.AspNetCore.Admin;

/// <summary>
/// The job commands that any node accepts, and their outcomes. The caller must have authenticated the request.
/// </summary>
internal static class AdminJobCommands
{
    public const string Run = "run", Pause = "pause", Resume = "resume", Cancel = "cancel", Retry = "retry";

    /// <summary>The route is separate, because an earlier release would ignore a key and run every partition.</summary>
    public const string RunPartition = "partitions/run";

    private const string UnknownOutcome = "the store is unavailable, and the command may or may not have been stored";

    /// <summary>Shorter than common proxy timeouts, so that the caller receives the reason for a failure.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(25);

    public static IReadOnlyList<string> WithoutParameters { get; } = [Run, Pause, Resume, Cancel];

    /// <summary>Stores a command, and logs its user. Only <see cref="RunPartition"/> has a key.</summary>
    public static async Task<CommandResult> ExecuteAsync(
        HttpContext http, Candidate election, string command, string job, string? key)
    {
        key = command == RunPartition ? key : null;
        if (command == RunPartition && key is null)
            return new(StatusCodes.Status400BadRequest, "the query must have exactly one parameter 'key'");
        var result = await StoreAsync(election, command, job, key, CommandAudit.UserOf(http));
        if (result.IsAccepted)
            CommandAudit.Log(http, election, command, key is null ? job : $"{job} {UntrustedText.Line(key)}");
        return result;
    }

    /// <summary>Stores the retry of an occurrence, and logs its user.</summary>
    public static async Task<CommandResult> RetryAsync(HttpContext http, Candidate election, string job, string? time)
    {
        if (ParseTime(time) is not { } scheduledTime)
        {
            return new(
                StatusCodes.Status400BadRequest,
                "the parameter 'scheduledTime' must be one time with an offset, such as 2026-03-01T02:00:00Z");
        }

        var description = FormattableString.Invariant($"{job} for {scheduledTime:u}");
        using var timeout = new CancellationTokenSource(TimeLimit);
        try
        {
            if (!await election.RetryJobAsync(job, scheduledTime, timeout.Token).WaitAsync(timeout.Token))
                return new(StatusCodes.Status409Conflict, $"there is no unfinished run of {description}");

            CommandAudit.Log(http, election, Retry, description);
            return new(StatusCodes.Status202Accepted, $"requested a retry of {description}");
        }
        catch (Exception exception) when (exception is StoreUnavailableException or OperationCanceledException)
        {
            return Unavailable(UnknownOutcome, exception);
        }
        catch (ArgumentException invalid) when (invalid.Data.Contains(JobDirectory.UnknownJob))
        {
            return new(StatusCodes.Status404NotFound, $"unknown job '{job}'");
        }
        catch (ArgumentException invalid)
        {
            return new(StatusCodes.Status400BadRequest, invalid.Message);
        }
        catch (InvalidOperationException refused)
        {
            return new(StatusCodes.Status409Conflict, refused.Message);
        }
    }

    /// <summary>A time without an offset is refused, because it would depend on the node's time zone.</summary>
    public static DateTimeOffset? ParseTime(string? text)
    {
        string[] formats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'"];
        // A plus sign that the client has not escaped arrives as a space.
        var restored = text?.Replace(' ', '+');
        return DateTimeOffset.TryParseExact(
            restored, formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;
    }

    private static async Task<CommandResult> StoreAsync(
        Candidate election, string command, string job, string? key, string user)
    {
        // A client that disconnects does not cancel its command, which would leave the outcome unknown.
        using var timeout = new CancellationTokenSource(TimeLimit);
        try
        {
            if (command == Run)
            {
                await election.RunJobAsync(job, timeout.Token).WaitAsync(timeout.Token);
                return new(
                    StatusCodes.Status202Accepted, election.IsLeader ? $"running {job}" : $"requested a run of {job}");
            }

            if (key is not null)
            {
                await election.RunPartitionAsync(job, key, timeout.Token).WaitAsync(timeout.Token);
                return new(StatusCodes.Status202Accepted, $"requested a run of one partition of {job}");
            }

            if (command == Cancel)
            {
                return await election.Work.Operator.CancelAsync(job, user, timeout.Token).WaitAsync(timeout.Token)
                    ? new(StatusCodes.Status202Accepted, $"canceling {job}")
                    : new(StatusCodes.Status409Conflict, $"{job} is not running or waiting for a retry");
            }

            // Repeating a pause or a resume is no error, because a deployment script may do that.
            var wasPaused = await election.Work.Operator.SetPausedAsync(job, command == Pause, user, timeout.Token)
                .WaitAsync(timeout.Token);
            return new(StatusCodes.Status202Accepted, (command, wasPaused) switch
            {
                (Pause, false) => $"paused {job}",
                (Pause, true) => $"paused {job}: no change, because it was already paused",
                (_, true) => $"resumed {job}",
                _ => $"resumed {job}: no change, because it was not paused",
            });
        }
        catch (Exception exception) when (exception is StoreUnavailableException or OperationCanceledException)
        {
            // The leader can run a job without storing the request, such as when it may not use the side election.
            if (command == Run && election.TryRunJob(job))
                return new(StatusCodes.Status202Accepted, $"running {job}");
            return Unavailable(UnknownOutcome, exception);
        }
        catch (ArgumentException unknown)
        {
            var what = key is null ? "job" : unknown.ParamName == nameof(key) ? "key of the job" : "partitioned job";
            return new(StatusCodes.Status404NotFound, $"unknown {what} '{job}'");
        }
        catch (InvalidOperationException exception)
        {
            return new(StatusCodes.Status409Conflict, exception.Message);
        }
    }

    /// <summary>Responds with the state of each job as JSON, regardless of the application's JSON options.</summary>
    public static async Task<IResult> ListAsync(ILeaderElection election)
    {
        using var timeout = new CancellationTokenSource(TimeLimit);
        try
        {
            var jobs = await election.GetJobsAsync(timeout.Token).WaitAsync(timeout.Token);
            return Results.Json(jobs.Select(AdminJob.From).ToArray(), AdminJson.Default.AdminJobArray);
        }
        catch (Exception exception) when (exception is StoreUnavailableException or OperationCanceledException)
        {
            return Unavailable("the store is unavailable", exception).ToResponse();
        }
    }

    private static CommandResult Unavailable(string summary, Exception exception) => new(
        StatusCodes.Status503ServiceUnavailable,
        exception is StoreUnavailableException
            ? $"{summary}: {exception.Message}"
            : $"{summary}: no response within {TimeLimit.TotalSeconds:0} s");
}
