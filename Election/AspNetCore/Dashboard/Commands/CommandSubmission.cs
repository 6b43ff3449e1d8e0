using System.Globalization;
using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Access;
using AspireElection.Dashboard.FailoverTests;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.JobViews;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.Commands;

/// <summary>A validated submission of the command form.</summary>
/// <param name="Election">The election, which is one that the election page shows.</param>
/// <param name="Kind">The failover test or job command.</param>
/// <param name="Node">The target node, or null for the current leader.</param>
/// <param name="Duration">The duration of the fault, if this kind of failover test has one.</param>
/// <param name="Nonce">The form's nonce, which identifies a duplicate submission.</param>
/// <param name="Job">The job that the command applies to, or null for a failover test.</param>
internal sealed record CommandSubmission(
    string Election, CommandKind Kind, CandidateId? Node, TimeSpan? Duration, string Nonce, JobLine? Job = null)
{
    /// <summary>The names of the fields of the command form.</summary>
    public const string ElectionField = "election", KindField = "drill", NodeField = "node",
        JobField = "job", DurationField = "for", NonceField = "number", RangeField = "range";

    /// <summary>The field that only the form of a job's page has, so that the response leads back there.</summary>
    public const string JobPageField = "from-job";

    /// <summary>The fields in which an admin enters an occurrence to run, and optionally a partition's key.</summary>
    public const string TimeField = "time", PartitionField = "partition";

    /// <summary>The fields in which an admin enters the ends of a range of unfinished runs.</summary>
    public const string FromField = "from", ThroughField = "through";

    /// <summary>The fields in which a confirmation keeps the dates of a range, beside the times that it adds.</summary>
    public const string FromDateField = "from-date", ThroughDateField = "through-date";

    /// <summary>The field in which a confirmation has the number of runs that it has shown.</summary>
    public const string MaxRunsField = "confirmed";

    /// <summary>The value of the form's node field that makes a failover test target the current leader.</summary>
    public const string CurrentLeader = "leader";

    public RunScope Runs { get; init; } = RunScope.WholeJob;

    /// <inheritdoc cref="OperatorCommand.MaxRuns"/>
    public long? MaxRuns { get; init; }

    public bool IsFromJobPage { get; init; }

    /// <summary>Why a field that the admin has filled in is invalid, or null.</summary>
    public string? Error { get; init; }

    /// <summary>Distinguishes the job commands that share a form's nonce. Null if this is not a job command.</summary>
    private string? Subject => Job is null ? null : Kind.Name + Job.Name + RunRequest.Hash(Runs.Id);

    /// <summary>Identifies an unfinished run in a form.</summary>
    public static string IdOf(string job, DateTimeOffset scheduledTime) => $"{job}/{DisplayFormat.Iso(scheduledTime)}";

    /// <summary>Identifies a partition in a form, which would alter some keys. Its index can change.</summary>
    public static string IdOf(string job, string key) => $"{job}/{RunRequest.Hash(key)}";

    /// <summary>Returns the link to the page that has the form.</summary>
    public string GetReturnUrl(TimelineRange range) => IsFromJobPage ? Job!.Link : PageLinks.LiveView(range);

    /// <summary>
    /// Records the submission, and returns whether it repeats an earlier one. Pausing and resuming are idempotent and
    /// never count as duplicates, so they also work from a page that the browser restored from its history.
    /// </summary>
    public bool IsDuplicate(FormNonces nonces) =>
        Kind != CommandKind.PauseJob && Kind != CommandKind.ResumeJob && !nonces.TryUse(Nonce + Subject);

    /// <summary>
    /// Parses the command form. Returns null if it is invalid or the selected member has left the election.
    /// </summary>
    public static CommandSubmission? Read(
        IFormCollection form, IReadOnlyList<MonitorSnapshot> snapshots, DateTimeOffset now)
    {
        var snapshot = snapshots.FirstOrDefault(p => p.Election == form[ElectionField]);
        // A button submits only one field, so a job's button has the command as its name and the job as its value.
        var button = CommandKind.JobCommands.FirstOrDefault(k => form.ContainsKey(k.Name));
        var jobName = (string?)form[button?.Name ?? JobField];
        var kind = button ?? CommandKind.Faults.Concat(CommandKind.JobCommands).Append(CommandKind.RunAll)
            .FirstOrDefault(k => k.Name == form[KindField]);
        var nonce = (string?)form[NonceField];
        if (snapshot is null || kind is null || nonce is null || !FormNonces.IsWellFormed(nonce))
            return null;
        if (kind.JobCommand is not null)
            return ReadJobCommand(new(snapshot.Election, kind, null, null, nonce), jobName ?? "", form, snapshot, now);

        TimeSpan? length = null;
        if (kind.HasDuration)
        {
            if (!int.TryParse(form[DurationField], NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) ||
                !CommandKind.Seconds.Contains(seconds))
                return null;
            length = TimeSpan.FromSeconds(seconds);
        }

        if (form[NodeField] == CurrentLeader)
            return new(snapshot.Election, kind, null, length, nonce);
        var member = FailoverTestTargets.Find(snapshot, form[NodeField]);
        return member is null ? null : new(snapshot.Election, kind, member.Id, length, nonce);
    }

    /// <summary>The command itself refuses an unknown occurrence or key, and its message says what is wrong.</summary>
    private static CommandSubmission? ReadJobCommand(
        CommandSubmission command, string id, IFormCollection form, MonitorSnapshot snapshot, DateTimeOffset now)
    {
        var parts = id.Split('/');
        if (!snapshot.HasJob(parts[0]) || JobLine.Find(snapshot, parts[0], now) is not { } job)
            return null;

        var fields = new RunScopeReader(form, job, now);
        var runs = (command.Kind.JobCommand, parts) switch
        {
            (OperatorCommand.RunPartition, _) => job.FindKey(id) is { } key ? new() { Key = key } : null,
            (OperatorCommand.Retry or OperatorCommand.Dismiss, _) =>
                parts is [_, var text] && AdminJobCommands.ParseTime(text) is { } time ? new() { Time = time } : null,
            (_, not [_]) => null,
            (OperatorCommand.RunOccurrence, _) => fields.ReadOccurrence(),
            _ => command.Kind.IsForRange ? fields.ReadRange() : RunScope.WholeJob,
        };
        if (runs is null)
            return null;

        return command with
        {
            Job = job,
            Runs = runs,
            Error = fields.Error,
            MaxRuns = ReadMaxRuns(form),
            IsFromJobPage = form.ContainsKey(JobPageField),
        };
    }

    /// <summary>A damaged number confirms nothing.</summary>
    private static long? ReadMaxRuns(IFormCollection form)
    {
        if (!form.TryGetValue(MaxRunsField, out var text))
            return null;

        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var runs) ? runs : 0;
    }
}
