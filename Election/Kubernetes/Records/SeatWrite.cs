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
    /// <param name="now">The server's time. Others compare it with the time of the last renewal, and it has to be another.</param>
    public SeatWrite(TermRecord record, SeatView seen, DateTimeOffset now)
    {
        var isNew = seen.Own?.Token != record.Token;
        var time = Later(now, seen.Lease?.Spec?.RenewTime);
        _before = seen.Lease?.Metadata.ResourceVersion;
        Annotations = new() { [TermRecord.Annotation] = record.ToText() };
        Spec = new V1LeaseSpec
        {
            // Given back as the elector of Go does: an empty holder and a second. Some make a Lease anew that has no holder at all.
            HolderIdentity = record.Released ? string.Empty : record.Identity,
            LeaseDurationSeconds = record.Released ? 1 : (int)Math.Ceiling(record.Lease.TotalSeconds),
            AcquireTime = isNew || record.Released ? time : seen.Lease?.Spec?.AcquireTime ?? time,
            RenewTime = time,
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

    private static DateTime Later(DateTimeOffset now, DateTime? before)
    {
        var time = now.UtcDateTime;
        if (before is { } last && time - last.ToUniversalTime() is { Ticks: < 10 and > -TimeSpan.TicksPerSecond })
            time = last.ToUniversalTime().AddMicroseconds(1);
        // The client writes a whole second without its fraction, and the server takes none without.
        return time.Ticks % TimeSpan.TicksPerSecond < 10 ? time.AddMicroseconds(1) : time;
    }

    private static string Text(DateTime time) => time.ToUniversalTime().ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);
}
