namespace AspireElection.Faults;

/// <summary>
/// Faults mostly wait for leases. So lanes of them run side by side, each with a cluster of its own, once all else has run
/// (<see cref="Stores.Tests.Servers.LongestFirst"/>). Two at a time (<c>xunit.runner.json</c>): with more, the starts of their processes would
/// make each other late.
/// </summary>
internal static class FaultLanes
{
    public const string First = "faults, first lane";
    public const string Second = "faults, second lane";
    public const string Third = "faults, third lane";
}
