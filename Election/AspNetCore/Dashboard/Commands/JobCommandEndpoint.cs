using System.Globalization;
using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Access;
using AspireElection.Dashboard.Components;
using AspireElection.Dashboard.Components.Jobs;
using AspireElection.Dashboard.Timeline;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.Commands;

/// <summary>Previews or runs the job command of an authorized form through this host's candidate.</summary>
/// <remarks>
/// Each response carries what the next request needs, because that and the live updates may reach other replicas.
/// </remarks>
internal static class JobCommandEndpoint
{
    public static async Task<IResult> RunAsync(
        HttpContext http, ElectionPage page, CommandSubmission submission, TimelineRange range, bool isPreview)
    {
        var job = submission.Job!;
        var command = submission.Runs.ToCommand(submission.Kind, job.Name, CommandAudit.UserOf(http)) with
        {
            IsPreview = isPreview,
            MaxRuns = submission.MaxRuns,
        };
        var candidate = page.Get<PageSettings>().CandidateOf(submission.Election);
        var result = await AdminJobCommands.ExecuteAsync(http, candidate, command);

        var text = new JobCommandText(job, page.Get<TimeProvider>().GetUtcNow());
        var returnUrl = submission.GetReturnUrl(range);
        if (result.IsUnconfirmed)
        {
            return await page.RenderAsync<ConfirmationPage>(
                StatusCodes.Status200OK,
                (nameof(ConfirmationPage.Question), text.Question(command.Verb, result.Runs)),
                (nameof(ConfirmationPage.Consequence), text.Consequence(command.Verb, result.Runs)),
                (nameof(ConfirmationPage.Command), submission.Kind.Title),
                (nameof(ConfirmationPage.Fields), GetConfirmedFields(http.Request.Form, command, result.Runs)),
                (nameof(ConfirmationPage.ReturnUrl), returnUrl));
        }

        if (result.Summary is not { } summary)
        {
            return await page.RenderAsync<ErrorPage>(
                StatusOf(result),
                (nameof(ErrorPage.Message), $"{submission.Kind.Title} failed: {text.Refusal(command, result)}"),
                (nameof(ErrorPage.ReturnUrl), returnUrl),
                (nameof(ErrorPage.IsOutcomeUnknown), result.Outage is not null && !isPreview));
        }

        if (CommandEndpoints.IsFromScript(http))
            return Results.Text(text.Receipt(summary));

        var receipt = new CommandReceipt(submission.Election, submission.Kind, job.Name) { At = summary.At };
        return new SeeOther(submission.IsFromJobPage ? receipt.ToJobLink() : receipt.ToLink(range));
    }

    private static int StatusOf(DispatchResult result) => result switch
    {
        { Outage: not null } => StatusCodes.Status503ServiceUnavailable,
        { Refusal: ArgumentException } => StatusCodes.Status400BadRequest,
        _ => StatusCodes.Status409Conflict,
    };

    /// <summary>
    /// Replaces what the user has typed with the times that the question shows, and adds the number of its runs. The
    /// command then leaves alone whatever fails while the user reads it.
    /// </summary>
    private static Dictionary<string, string?> GetConfirmedFields(
        IFormCollection form, OperatorCommand command, AffectedRuns runs)
    {
        var fields = form.ToDictionary(field => field.Key, field => (string?)field.Value);
        fields[CommandSubmission.NonceField] = FormNonces.Create();
        fields[CommandSubmission.MaxRunsField] = runs.Count.ToString(CultureInfo.InvariantCulture);
        if (command.Verb == OperatorCommand.RunOccurrence)
        {
            fields[CommandSubmission.TimeField] =
                RunScope.Format(command.Date) ?? RunScope.Format(command.ScheduledTime);
        }

        if (command.IsForRange)
        {
            fields[CommandSubmission.FromField] = RunScope.Format(runs.First);
            fields[CommandSubmission.ThroughField] = RunScope.Format(runs.Last);
            fields[CommandSubmission.FromDateField] = RunScope.Format(command.Filter.FromDate);
            fields[CommandSubmission.ThroughDateField] = RunScope.Format(command.Filter.ThroughDate);
        }

        return fields;
    }
}
