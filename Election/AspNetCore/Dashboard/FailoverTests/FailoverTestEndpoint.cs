using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Nodes;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.FailoverTests;

/// <summary>Runs the failover test of an authorized form, and serves the scorecard.</summary>
internal static class FailoverTestEndpoint
{
    private const string AllTestsAreRunning = "all tests are running. Wait for their scorecard.";

    public static async Task<IResult> RunAsync(
        HttpContext http, ElectionPage page, CommandSubmission submission, TimelineRange range)
    {
        var settings = page.Get<PageSettings>();
        var scorecards = page.Get<Scorecards>();
        var election = submission.Election;
        var hasToken = settings.TokenOf(election) is not null;
        var returnUrl = PageLinks.LiveView(range);
        if (!hasToken && submission.Kind != CommandKind.Resign)
            return await RejectAsync(StatusCodes.Status400BadRequest, "this page does not inject faults");

        // A fault affects a whole process, so it would also distort the scorecard of another election.
        if (scorecards.IsRunning)
            return await RejectAsync(StatusCodes.Status409Conflict, AllTestsAreRunning);

        var candidate = settings.CandidateOf(election);
        if (submission.Kind == CommandKind.RunAll)
        {
            if (!scorecards.TryStart(election))
                return await RejectAsync(StatusCodes.Status409Conflict, AllTestsAreRunning);

            CommandAudit.Log(http, candidate, "run all failover tests");
            return CommandEndpoints.Done(http, returnUrl);
        }

        var target = FailoverTestTargets.Find(submission, page.Get<ElectionMonitors>().SnapshotOf(election));
        var isOwnProcess = target?.Id == candidate.Id && NodeClient.FindBaseUrl(target.Address) is not null;
        if (submission.Kind == CommandKind.Kill && isOwnProcess)
            return KillOwnProcess(http, candidate);

        if (await page.Get<FailoverTestRunner>().RunAsync(submission) is not { } test)
            return await RejectAsync(StatusCodes.Status429TooManyRequests, "too many commands are running.");
        if (test.State == CommandState.Refused)
            return await RejectAsync(StatusCodes.Status409Conflict, test.Note!);

        CommandAudit.Log(http, candidate, test.Kind.Name, target?.Id == candidate.Id ? null : test.Node);
        if (hasToken)
            return CommandEndpoints.Done(http, $"{returnUrl}#{CommandEndpoints.ResultsId}");

        // Behind a load balancer, the next request may reach a replica that does not have the result.
        var receipt = new CommandReceipt(election, CommandKind.Resign, null);
        return CommandEndpoints.IsFromScript(http) ? Results.Text(receipt.Text) : new SeeOther(receipt.ToLink(range));

        Task<IResult> RejectAsync(int status, string reason) =>
            page.RejectAsync(status, $"{submission.Kind.Title} failed: {reason}", returnUrl);
    }

    /// <summary>Responds with a conflict while a temporary condition refuses the test.</summary>
    public static IResult Preview(ElectionPage page, CommandSubmission submission)
    {
        var target = FailoverTestTargets.Find(submission, page.Get<ElectionMonitors>().SnapshotOf(submission.Election));
        return target is null || page.Get<Scorecards>().IsRunning ? Results.Conflict() : Results.NoContent();
    }

    public static IResult GetScorecard(HttpContext http, ElectionPage page)
    {
        http.Response.Headers.CacheControl = "no-store";
        var election = (string?)http.Request.Query["election"] ?? page.Get<PageSettings>().Elections[0];
        return page.Get<Scorecards>().Find(election) is { } card
            ? Results.Text(card.ToMarkdown(), "text/markdown; charset=utf-8")
            : Results.Text(
                "There is no scorecard yet. Select 'Run all tests' on the election page.",
                "text/plain; charset=utf-8",
                statusCode: StatusCodes.Status404NotFound);
    }

    /// <summary>The response is the last that this process sends, so it cannot be a redirect to the result.</summary>
    private static IResult KillOwnProcess(HttpContext http, Candidate candidate)
    {
        CommandAudit.Log(http, candidate, CommandKind.Kill.Name);
        AdminCommands.KillAfterResponse(http);
        return Results.Text(
            $"Killing {candidate.Id.NodeId}, which serves this page. The timeline shows the effect when it has " +
            "restarted, or on the election page of another node.");
    }
}
