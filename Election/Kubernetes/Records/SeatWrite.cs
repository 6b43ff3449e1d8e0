using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>A new version of the Lease that is a seat, for this library and for electors of another make alike.</summary>
internal sealed class SeatWrite
{
    private readonly string? _before;

    /// <param name="record">The term that is taken, renewed or given back.</param>
    /// <param name="seen">The version that it follows.</param>
    /// <param name="now">The server's time.</param>
    public SeatWrite(TermRecord record, SeatView seen, DateTimeOffset now)
    {
        var previous = seen.Own?.Token == record.Token ? seen.Lease?.Spec : null;
        var (acquireTime, renewTime) = LeaseTimes.Next(previous, record.Since, now);
        _before = seen.Lease?.Metadata.ResourceVersion;
        Annotations = new() { [TermRecord.Annotation] = record.ToText() };
        Spec = new V1LeaseSpec
        {
            // Given back as the elector of Go does: an empty holder and a second. Some make a Lease anew that has no holder at all.
            HolderIdentity = record.Released ? string.Empty : record.Identity,
            LeaseDurationSeconds = record.Released ? 1 : (int)Math.Ceiling(record.Lease.TotalSeconds),
            AcquireTime = record.Released ? renewTime : acquireTime,
            RenewTime = renewTime,
            LeaseTransitions = record.Transitions,
        };
    }

    public Dictionary<string, string> Annotations { get; }

    public V1LeaseSpec Spec { get; }

    /// <summary>Refused where the Lease has another version than was seen.</summary>
    public V1Patch Patch => Patches.Of(Annotations!, _before, new JsonObject
    {
        ["holderIdentity"] = Spec.HolderIdentity,
        ["leaseDurationSeconds"] = Spec.LeaseDurationSeconds,
        ["acquireTime"] = Text(Spec.AcquireTime!.Value),
        ["renewTime"] = Text(Spec.RenewTime!.Value),
        ["leaseTransitions"] = Spec.LeaseTransitions,
    });

    private static string Text(DateTime time) => time.ToUniversalTime().ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);
}
