using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.JobViews;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.Commands;

/// <summary>
/// Confirms a command that the page accepted. It travels in the address of the redirect, because the next
/// request may reach another replica.
/// </summary>
internal sealed record CommandReceipt(string Election, CommandKind Kind, string? Job)
{
    private const string KindField = "accepted";

    public RunScope Runs { get; init; } = RunScope.WholeJob;

    /// <inheritdoc cref="CommandSubmission.Scope"/>
    public string Scope { get; init; } = "";

    public string Text => Job is null
        ? $"The leader of {Election} accepted the request to resign."
        : $"The request to {Action} {Job}{Scope} was accepted.";

    private string Action => Kind.JobCommand switch
    {
        OperatorCommand.RunPartition or OperatorCommand.RunOccurrence => OperatorCommand.Run,
        OperatorCommand.RetryRange => "retry the unfinished runs of",
        OperatorCommand.DismissRange => "dismiss the unfinished runs of",
        var verb => verb!,
    };

    private string Query => QueryString.Create(
        new Dictionary<string, string?>
        {
            [KindField] = Kind.Name,
            [CommandSubmission.TimeField] = RunScope.Format(Runs.Time),
            [CommandSubmission.FromField] = RunScope.Format(Runs.From),
            [CommandSubmission.ThroughField] = RunScope.Format(Runs.Through),
            [CommandSubmission.PartitionField] = Runs.Key is null ? null : CommandSubmission.IdOf(Job!, Runs.Key),
        }.Where(each => each.Value is not null)).Value![1..];

    /// <summary>
    /// Reads the receipt from the query string, or returns null if there is none. Only known names and times are
    /// accepted, so that a link cannot put arbitrary text on the page.
    /// </summary>
    public static async Task<CommandReceipt?> ReadAsync(HttpContext http, ElectionPage page)
    {
        var monitors = page.Get<ElectionMonitors>();
        var query = http.Request.Query;
        var kind = CommandKind.JobCommands.Append(CommandKind.Resign).FirstOrDefault(k => k.Name == query[KindField]);
        var election = monitors.Snapshots.FirstOrDefault(s => s.Election == query[CommandSubmission.ElectionField])
            ?.Election;
        if (kind is null || election is null)
            return null;
        // Without JavaScript the page does not update itself, so it must already show the command's effect.
        await monitors.RefreshAsync(election);
        if (kind.JobCommand is null)
            return new(election, kind, null);
        var now = page.Get<TimeProvider>().GetUtcNow();
        var job = JobLine.Find(monitors.SnapshotOf(election), query[CommandSubmission.JobField], now);
        if (job is null)
            return null;

        var runs = new RunScope
        {
            Key = job.FindKey(query[CommandSubmission.PartitionField]),
            Time = AdminJobCommands.ParseTime(query[CommandSubmission.TimeField]),
            From = AdminJobCommands.ParseTime(query[CommandSubmission.FromField]),
            Through = AdminJobCommands.ParseTime(query[CommandSubmission.ThroughField]),
        };
        return new(election, kind, job.Name) { Runs = runs, Scope = runs.Describe(job.Zone, now) };
    }

    /// <summary>Returns the link to the job's page with this receipt.</summary>
    public string ToJobLink() => $"{PageLinks.Job(Election, Job!)}&{Query}";

    /// <summary>Returns the link to the live view with this receipt.</summary>
    public string ToLink(TimelineRange range) =>
        $"./?range={range.Name}&{Query}" +
        $"&{CommandSubmission.ElectionField}={Uri.EscapeDataString(Election)}" +
        (Job is null ? "" : $"&{CommandSubmission.JobField}={Uri.EscapeDataString(Job)}");
}
