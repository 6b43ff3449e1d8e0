using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>
/// A new version of the leader Lease, in a form that both this library and other leader election libraries understand.
/// </summary>
internal sealed class LeaseWrite
{
    private readonly string? _expectedVersion;

    /// <param name="record">The term that is being acquired, renewed or released.</param>
    /// <param name="seen">The version of the Lease that this write replaces.</param>
    /// <param name="now">The server's time.</param>
    public LeaseWrite(TermRecord record, LeaseView seen, DateTimeOffset now)
    {
        var previous = seen.OwnRecord?.Token == record.Token ? seen.Lease?.Spec : null;
        var (acquireTime, renewTime) = LeaseTimes.Next(previous, record.Since, now);
        _expectedVersion = seen.Lease?.Metadata.ResourceVersion;
        Annotations = new() { [TermRecord.Annotation] = record.ToJson() };
        Spec = new V1LeaseSpec
        {
            // Release as client-go does, with an empty holder and a duration of one second. Some electors re-create a
            // Lease whose holder field is missing.
            HolderIdentity = record.Released ? string.Empty : record.Identity,
            LeaseDurationSeconds = record.Released ? 1 : (int)Math.Ceiling(record.LeaseDuration.TotalSeconds),
            AcquireTime = record.Released ? renewTime : acquireTime,
            RenewTime = renewTime,
            LeaseTransitions = record.Transitions,
        };
    }

    public Dictionary<string, string> Annotations { get; }

    public V1LeaseSpec Spec { get; }

    /// <summary>A patch that the server rejects if the Lease has changed since it was seen.</summary>
    public V1Patch Patch => Patches.Create(Annotations!, _expectedVersion, new JsonObject
    {
        ["holderIdentity"] = Spec.HolderIdentity,
        ["leaseDurationSeconds"] = Spec.LeaseDurationSeconds,
        ["acquireTime"] = FormatTime(Spec.AcquireTime!.Value),
        ["renewTime"] = FormatTime(Spec.RenewTime!.Value),
        ["leaseTransitions"] = Spec.LeaseTransitions,
    });

    private static string FormatTime(DateTime time) =>
        time.ToUniversalTime().ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);
}
