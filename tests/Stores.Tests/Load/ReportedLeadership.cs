using System.Globalization;

namespace AspireElection.Tests.Load;

/// <summary>
/// A leadership period as its process reports it. The node is known to have led from the first instant to the last.
/// </summary>
internal sealed record ReportedLeadership(
    string Election, string Node, long Term, TimeSpan First, TimeSpan Last, string End)
{
    public static ReportedLeadership? Parse(string line) =>
        line.Split(' ') is ["reign", var election, var node, var term, var first, var last, var end]
            ? new ReportedLeadership(
                election, node, long.Parse(term, CultureInfo.InvariantCulture), ParseTime(first), ParseTime(last), end)
            : null;

    /// <summary>
    /// Parses a time as an offset from the Unix epoch. Offsets are comparable because all processes share one wall
    /// clock.
    /// </summary>
    private static TimeSpan ParseTime(string time) =>
        DateTime.Parse(time, CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind) - DateTime.UnixEpoch;
}
