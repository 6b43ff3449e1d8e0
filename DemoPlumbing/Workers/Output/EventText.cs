using System.Globalization;

namespace AspireElection.DemoPlumbing;

/// <summary>
/// Formats the lines on standard output. Scripts and tests parse them, so their format must not change.
/// </summary>
/// <param name="nodeId">The ID of this node.</param>
/// <param name="useColors">Whether to use ANSI colors.</param>
internal sealed class EventText(string nodeId, bool useColors)
{
    private const string Green = "32";
    private const string Red = "31";
    private const string Cyan = "36";

    public string Started(DateTimeOffset at) =>
        Line(at, $"✅ [{nodeId}] Leader election started. Press Ctrl+C to stop", null);

    public string BecameLeader(DateTimeOffset at, long term) =>
        Line(at, $"🎉 [{nodeId}] BECAME LEADER term={term}", Green);

    public string LostLeadership(DateTimeOffset at, long term, LossReason reason) =>
        Line(at, $"⚠️ [{nodeId}] LOST LEADERSHIP term={term} reason={reason.ToString().ToLowerInvariant()}", Red);

    public string NewLeader(DateTimeOffset at, Leader leader) =>
        Line(at, $"📣 [{nodeId}] NEW LEADER {leader.NodeId} term={leader.Term}", Cyan);

    public string Status(
        DateTimeOffset at, bool isLeader, bool isStandby = false, IReadOnlyList<string>? pausedJobs = null) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{(isLeader ? "👑" : "👥")} [{nodeId}] Status: " +
            $"{(isLeader ? "LEADER" : "FOLLOWER")} - Heartbeat at {at.UtcDateTime:HH:mm:ss}")
        + (isStandby ? " - standby" : "")
        + (pausedJobs is { Count: > 0 } ? $" - paused: {string.Join(", ", pausedJobs)}" : "");

    private string Line(DateTimeOffset at, string text, string? color)
    {
        var line = string.Create(CultureInfo.InvariantCulture, $"{at.UtcDateTime:yyyy-MM-ddTHH:mm:ss.ffffffZ} {text}");
        return useColors && color is not null ? $"\e[{color}m{line}\e[0m" : line;
    }
}
