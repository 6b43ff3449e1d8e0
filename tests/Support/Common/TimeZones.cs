namespace AspireElection.Tests;

/// <summary>Provides the IDs of time zones, and skips the current test if the system lacks one.</summary>
internal static class TimeZones
{
    public static string Berlin => Require("Europe/Berlin");

    public static string NewYork => Require("America/New_York");

    public static string Tokyo => Require("Asia/Tokyo");

    private static string Require(string id)
    {
        Assert.SkipUnless(
            TimeZoneInfo.TryFindSystemTimeZoneById(id, out _),
            $"The time zone {id} is missing. It needs the package tzdata, or ICU on Windows.");
        return id;
    }
}
