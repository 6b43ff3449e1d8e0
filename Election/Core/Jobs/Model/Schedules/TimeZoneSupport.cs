using System.Globalization;

namespace AspireElection.Jobs;

/// <summary>The sources from which a process can load time zones. Explains why a time zone was not found.</summary>
/// <param name="IsWindows">
/// Windows has its own time zone IDs, and .NET maps IANA IDs to them with ICU. Other systems read tzdata files.
/// </param>
/// <param name="IsInvariant">Whether globalization-invariant mode is on, in which .NET does not load ICU.</param>
/// <param name="ResolvesIanaIds">Whether a well-known IANA ID is found.</param>
internal sealed record TimeZoneSupport(bool IsWindows, bool IsInvariant, bool ResolvesIanaIds)
{
    public static TimeZoneSupport Detect() => new(
        OperatingSystem.IsWindows(),
        // An application can enable globalization-invariant mode in several ways, but in each of them only the
        // invariant culture exists.
        IsInvariant: CultureInfo.GetCultures(CultureTypes.SpecificCultures).Length <= 1,
        ResolvesIanaIds: TimeZoneInfo.TryFindSystemTimeZoneById("America/New_York", out _));

    public string ExplainMissing(string id) => $"The time zone '{id}' was not found" + this switch
    {
        { ResolvesIanaIds: true } => ". Use an IANA ID such as 'Europe/Berlin', and check its spelling and case."
            + (IsWindows
                ? ""
                : " If the ID is new or a legacy alias, update the tzdata package or install tzdata-legacy."),
        { IsWindows: true, IsInvariant: true } =>
            ": Windows needs ICU to resolve IANA IDs, and the application runs in globalization-invariant mode, "
            + "which disables ICU. "
            + "Remove InvariantGlobalization from the project and "
            + "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT from the environment, "
            + "or use a Windows ID such as 'W. Europe Standard Time'.",
        { IsWindows: true } =>
            ": Windows needs ICU to resolve IANA IDs, and ICU is not loaded. "
            + "Either this system has no icu.dll (Windows Server 2019 and earlier, Nano Server, Wine), "
            + "or System.Globalization.UseNls is set. Deploy app-local ICU (the Microsoft.ICU.ICU4C.Runtime package), "
            + "or use a Windows ID such as 'W. Europe Standard Time'.",
        _ => ": this system has no time zone database (/usr/share/zoneinfo, or the directory in TZDIR). "
        + "Install the tzdata package. "
            + "For an Alpine or chiseled .NET container image, use the '-extra' variant.",
    };
}
