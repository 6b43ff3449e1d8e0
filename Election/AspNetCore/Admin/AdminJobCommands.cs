namespace AspireElection.AspNetCore.Admin;

/// <summary>
/// The job commands that any node accepts, and their outcomes. The caller must have authenticated the request.
/// </summary>
internal static class AdminJobCommands
{
    public const string Run = "run", Pause = "pause", Resume = "resume";

    /// <summary>Shorter than common proxy timeouts, so that the caller receives the reason for a failure.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(25);

    /// <summary>Stores a command, which is <see cref="Run"/>, <see cref="Pause"/> or <see cref="Resume"/>.</summary>
    public static async Task<CommandResult> ExecuteAsync(
        HttpContext http, Candidate election, string command, string job)
    {
        var result = await ExecuteAsync(election, command, job);
        if (result.IsAccepted)
            CommandAudit.Log(http, election, command, job);
        return result;
    }

    private static async Task<CommandResult> ExecuteAsync(Candidate election, string command, string job)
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

            // Repeating a pause or a resume is no error, because a deployment script may do that.
            var wasPaused = await election.Work.Operator.SetPausedAsync(job, command == Pause, timeout.Token)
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
            return Unavailable("the store is unavailable, and the command may or may not have been stored", exception);
        }
        catch (ArgumentException)
        {
            return new(StatusCodes.Status404NotFound, $"unknown job '{job}'");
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
