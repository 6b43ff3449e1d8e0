using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Components;
using AspireElection.Dashboard.Timeline;

namespace AspireElection.Dashboard.Commands;

/// <summary>Runs the job command of an authorized form through this host's candidate.</summary>
internal static class JobCommandEndpoint
{
    /// <summary>
    /// The response carries the result, because the browser's next request and its live updates may be served by other
    /// replicas.
    /// </summary>
    public static async Task<IResult> RunAsync(
        HttpContext http, ElectionPage page, CommandSubmission submission, TimelineRange range, bool isFromJobPage)
    {
        var candidate = page.Get<PageSettings>().CandidateOf(submission.Election);
        var result = await ExecuteAsync(http, candidate, submission);
        if (!result.IsAccepted)
            return await page.RenderAsync<ErrorPage>(
                result.StatusCode,
                (nameof(ErrorPage.Message), $"{submission.Kind.Title} failed: {result.Message}"),
                (nameof(ErrorPage.ReturnUrl), PageLinks.LiveView(range)),
                (nameof(ErrorPage.IsOutcomeUnknown), result.StatusCode == StatusCodes.Status503ServiceUnavailable));
        var receipt = new CommandReceipt(submission.Election, submission.Kind, submission.Job)
        {
            Runs = submission.Runs,
            Scope = submission.Scope,
        };
        return CommandEndpoints.IsFromScript(http)
            ? Results.Text($"{receipt.Text} {result.Note}".TrimEnd())
            : new SeeOther(isFromJobPage ? receipt.ToJobLink() : receipt.ToLink(range));
    }

    private static Task<CommandResult> ExecuteAsync(HttpContext http, Candidate candidate, CommandSubmission submission)
    {
        var command = submission.Kind.JobCommand!;
        var job = submission.Job!;
        var runs = submission.Runs;
        if (submission.Kind.IsForRange)
            return AdminJobCommands.ExecuteForRangeAsync(http, candidate, command, job, runs.ToRangeQuery());
        if (runs.Time is null)
            return AdminJobCommands.ExecuteAsync(http, candidate, command, job, runs.Key);

        var time = RunScope.Format(runs.Time);
        return AdminJobCommands.ExecuteForOccurrenceAsync(http, candidate, command, job, time, runs.Key);
    }
}
