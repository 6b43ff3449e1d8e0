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
    private const string StoredField = "stored";

    /// <summary>Identifies the <see cref="CommandSummary"/> of a job command, which is in the store.</summary>
    public DateTimeOffset? At { get; init; }

    public string Text { get; private init; } = Job is null
        ? $"The leader of {Election} accepted the request to resign."
        : $"The command '{Kind.Title}' for {Job} was accepted.";

    private string Query =>
        $"{KindField}={Kind.Name}" + (At is null ? "" : $"&{StoredField}={Uri.EscapeDataString(RunScope.Format(At)!)}");

    /// <summary>
    /// Reads the receipt from the query string, or returns null if there is none. Only known names are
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

        var receipt = new CommandReceipt(election, kind, job.Name);
        var last = monitors.SnapshotOf(election).Commands.LastOf(job.Name);
        // Another command may have followed.
        return last is not null && last.At == AdminJobCommands.ParseTime(query[StoredField])
            ? receipt with { Text = new JobCommandText(job, now).Receipt(last) }
            : receipt;
    }

    /// <summary>Returns the link to the job's page with this receipt.</summary>
    public string ToJobLink() => $"{PageLinks.Job(Election, Job!)}&{Query}";

    /// <summary>Returns the link to the live view with this receipt.</summary>
    public string ToLink(TimelineRange range) =>
        $"./?range={range.Name}&{Query}" +
        $"&{CommandSubmission.ElectionField}={Uri.EscapeDataString(Election)}" +
        (Job is null ? "" : $"&{CommandSubmission.JobField}={Uri.EscapeDataString(Job)}");
}
