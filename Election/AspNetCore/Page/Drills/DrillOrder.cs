using System.Globalization;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Drills;

/// <summary>A validated submission of the failover test form.</summary>
/// <param name="Election">An election that the page shows.</param>
/// <param name="Kind">The action to perform.</param>
/// <param name="Node">The target node, or null for the current leader.</param>
/// <param name="For">The duration of the fault, if the kind has one.</param>
/// <param name="Number">The form's nonce, which identifies a duplicate submission.</param>
/// <param name="Job">The job that the leader should run, or null for a fault.</param>
internal sealed record DrillOrder(string Election, DrillKind Kind, CandidateId? Node, TimeSpan? For, string Number, string? Job = null)
{
    /// <summary>The names of the form fields.</summary>
    public const string KeyField = "key", ElectionField = "election", KindField = "drill", NodeField = "node", JobField = "job", ForField = "for", NumberField = "number", RangeField = "range";

    /// <summary>The value of the node field that targets the current leader.</summary>
    public const string TheLeader = "leader";

    /// <summary>Parses the form. Returns null if it is invalid or the selected member has left.</summary>
    public static DrillOrder? Read(IFormCollection form, IReadOnlyList<ElectionPicture> snapshots)
    {
        var snapshot = snapshots.FirstOrDefault(p => p.Election == form[ElectionField]);
        // A job's button submits the job name but no drill kind.
        var kind = string.IsNullOrEmpty(form[KindField]) && !string.IsNullOrEmpty(form[JobField]) ? DrillKind.RunJob
            : DrillKind.All.Append(DrillKind.RunJob).Append(DrillKind.Test).FirstOrDefault(k => k.Name == form[KindField]);
        var number = (string?)form[NumberField];
        if (snapshot is null || kind is null || number is null || !SentForms.IsNumber(number))
            return null;
        if (kind == DrillKind.RunJob)
            return snapshot.Jobs.FirstOrDefault(j => j.Job == form[JobField]) is { } job ? new(snapshot.Election, kind, null, null, number, job.Job) : null;
        TimeSpan? length = null;
        if (kind.Lasts)
        {
            if (!int.TryParse(form[ForField], NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) || !DrillKind.Seconds.Contains(seconds))
                return null;
            length = TimeSpan.FromSeconds(seconds);
        }

        if (form[NodeField] == TheLeader)
            return new(snapshot.Election, kind, null, length, number);
        var member = snapshot.Members.FirstOrDefault(m => m.Id.ToString() == form[NodeField]);
        return member is null ? null : new(snapshot.Election, kind, member.Id, length, number);
    }
}
