using System.Globalization;
using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Access;
using AspireElection.Dashboard.FailoverTests;
using AspireElection.Dashboard.Formatting;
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
    string Election, CommandKind Kind, CandidateId? Node, TimeSpan? Duration, string Nonce, string? Job = null)
{
    /// <summary>The names of the fields of the command form.</summary>
    public const string KeyField = "key", ElectionField = "election", KindField = "drill", NodeField = "node",
        JobField = "job", DurationField = "for", NonceField = "number", RangeField = "range";

    /// <summary>The field that only the form of a job's page has, so that the response leads back there.</summary>
    public const string JobPageField = "from-job";

    /// <summary>The fields in which an admin enters an occurrence to run, and optionally a partition's key.</summary>
    public const string TimeField = "time", PartitionField = "partition";

    /// <summary>The fields in which an admin enters the ends of a range of unfinished runs.</summary>
    public const string FromField = "from", ThroughField = "through";

    /// <summary>The value of the form's node field that makes a failover test target the current leader.</summary>
    public const string CurrentLeader = "leader";

    public string? PartitionKey { get; init; }

    /// <summary>The occurrence, as the admin API takes it, or null for another command.</summary>
    public string? ScheduledTime { get; init; }

    /// <summary>The unfinished runs to retry or dismiss, or null for another command.</summary>
    public RangeQuery? Range { get; init; }

    /// <inheritdoc cref="CommandRun.IsPolled"/>
    public bool IsPolled { get; init; }

    /// <summary>Distinguishes the job commands that share a form's nonce. Null if this is not a job command.</summary>
    private string? Subject
    {
        get
        {
            if (Job is null)
                return null;

            var target = PartitionKey is null ? Job : IdOf(Job, PartitionKey);
            var times = ScheduledTime ?? Range?.ToQueryString();
            return Kind.Name + target + (times is null ? null : RunRequest.Hash(times));
        }
    }

    /// <summary>Identifies an unfinished run in a form.</summary>
    public static string IdOf(string job, DateTimeOffset scheduledTime) => $"{job}/{DisplayFormat.Iso(scheduledTime)}";

    /// <summary>Identifies a partition in a form, which would alter some keys. Its index can change.</summary>
    public static string IdOf(string job, string key) => $"{job}/{RunRequest.Hash(key)}";

    /// <summary>Creates the entry of the <see cref="CommandList"/> for a command that is about to be sent.</summary>
    public CommandRun ToRun(DateTimeOffset now) => new()
    {
        StartedAt = now,
        Election = Election,
        Kind = Kind,
        Duration = Duration,
        Job = Job,
        PartitionKey = PartitionKey,
        ScheduledTime = ScheduledTime,
        Range = Range,
        IsPolled = IsPolled,
    };

    /// <summary>
    /// Records the submission, and returns whether it repeats an earlier one. Pausing and resuming are idempotent and
    /// never count as duplicates, so they also work from a page that the browser restored from its history.
    /// </summary>
    public bool IsDuplicate(FormNonces nonces) =>
        Kind != CommandKind.PauseJob && Kind != CommandKind.ResumeJob && !nonces.TryUse(Nonce + Subject);

    /// <summary>
    /// Parses the command form. Returns null if it is invalid or the selected member has left the election.
    /// </summary>
    public static CommandSubmission? Read(IFormCollection form, IReadOnlyList<MonitorSnapshot> snapshots)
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
        if (kind == CommandKind.RunPartition)
        {
            var map = snapshot.Partitioned.FirstOrDefault(work => work.Name == jobName?.Split('/')[0])?.Map;
            return map?.Partitions.FirstOrDefault(each => IdOf(map.Service, each.Key) == jobName) is { } partition
                ? new(snapshot.Election, kind, null, null, nonce, map.Service) { PartitionKey = partition.Key }
                : null;
        }

        if (kind == CommandKind.RunOccurrence)
        {
            // The command itself refuses a wrong time or key, and its message says what is wrong.
            return snapshot.HasJob(jobName)
                ? new(snapshot.Election, kind, null, null, nonce, jobName)
                {
                    ScheduledTime = form[TimeField].ToString().Trim(),
                    PartitionKey = Find(PartitionField),
                }
                : null;
        }

        if (kind == CommandKind.RetryRange || kind == CommandKind.DismissRange)
        {
            var range = new RangeQuery(Find(FromField)?.Trim(), Find(ThroughField)?.Trim(), Find(PartitionField));
            return snapshot.HasJob(jobName)
                ? new(snapshot.Election, kind, null, null, nonce, jobName) { Range = range }
                : null;
        }

        if (kind == CommandKind.RetryJob || kind == CommandKind.Dismiss)
        {
            return jobName?.Split('/') is [var job, var time] && snapshot.HasJob(job) &&
                AdminJobCommands.ParseTime(time) is not null
                ? new(snapshot.Election, kind, null, null, nonce, job) { ScheduledTime = time }
                : null;
        }

        if (kind.JobCommand is not null)
            return snapshot.HasJob(jobName) ? new(snapshot.Election, kind, null, null, nonce, jobName) : null;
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

        string? Find(string field) => form[field].ToString() is { Length: > 0 } text ? text : null;
    }
}
