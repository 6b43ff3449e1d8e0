using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Commands;

/// <summary>
/// Confirms a command that an embedded page accepted. It travels in the address of the redirect, because the next
/// request may reach another replica.
/// </summary>
internal sealed record CommandReceipt(string Election, CommandKind Kind, string? Job)
{
    private const string KindField = "accepted";

    public string Text
    {
        get
        {
            if (Job is null)
                return $"The leader of {Election} accepted the request to resign.";
            if (Kind == CommandKind.RunPartition)
                return $"The request to run one partition of {Job} was accepted.";
            if (Kind == CommandKind.RunOccurrence)
                return $"The request to run an occurrence of {Job} was accepted.";
            if (Kind == CommandKind.Dismiss)
                return $"The request to dismiss an occurrence of {Job} was accepted.";
            if (Kind == CommandKind.RetryRange)
                return $"The request to retry the unfinished runs of {Job} was accepted.";
            if (Kind == CommandKind.DismissRange)
                return $"The request to dismiss the unfinished runs of {Job} was accepted.";
            return $"The request to {Kind.JobCommand} {Job} was accepted.";
        }
    }

    /// <summary>
    /// Reads the receipt from the query string, or returns null if there is none. Only known names are accepted, so
    /// that a link cannot put arbitrary text on the page.
    /// </summary>
    public static async Task<CommandReceipt?> ReadAsync(HttpContext http, ElectionMonitors monitors)
    {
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
        var job = (string?)query[CommandSubmission.JobField];
        return monitors.SnapshotOf(election).HasJob(job) ? new(election, kind, job) : null;
    }

    /// <summary>Returns the link to the job's page with this receipt.</summary>
    public string ToJobLink() => $"{PageLinks.Job(Election, Job!)}&{KindField}={Kind.Name}";

    /// <summary>Returns the link to the live view with this receipt.</summary>
    public string ToLink(TimelineRange range) =>
        $"./?range={range.Name}&{KindField}={Kind.Name}" +
        $"&{CommandSubmission.ElectionField}={Uri.EscapeDataString(Election)}" +
        (Job is null ? "" : $"&{CommandSubmission.JobField}={Uri.EscapeDataString(Job)}");
}
