using System.Globalization;
using System.Text.RegularExpressions;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>A console line in which a node reported a leadership or job event of one of its terms.</summary>
internal sealed partial record EventLine(TimeSpan At, string Kind, long Term)
{
    public const string BecameLeader = "BECAME LEADER";
    public const string Lost = "LOST LEADERSHIP";
    public const string LossSignaled = "TOLD LOST";
    public const string JobStarted = "JOB STARTED";
    public const string JobEnded = "JOB ENDED";

    public static EventLine? Parse(string line)
    {
        if (Pattern().Match(line) is not { Success: true } match)
            return null;
        var at =
            DateTime.Parse(match.Groups["time"].Value, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal);
        return new EventLine(
            RunClock.FromUtc(at),
            match.Groups["what"].Value,
            long.Parse(match.Groups["term"].Value, CultureInfo.InvariantCulture));
    }

    [GeneratedRegex(@"^(?<time>[0-9T:.-]+Z) \S+ \[[^\]]+\] (?<what>[A-Z ]+[A-Z]) term=(?<term>[0-9]+)")]
    private static partial Regex Pattern();
}
