using System.Globalization;
using AspireElection.Dashboard.Formatting;

namespace AspireElection.Tests.Page;

/// <summary>Tests that a command accepts each time that the page prints, and none that can mean two.</summary>
public sealed class CommandTimeTests
{
    private static readonly DateTimeOffset s_now = new(2026, 10, 26, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("2026-10-24T00:30:00Z", "24 Oct 02:30 Europe/Berlin")]
    [InlineData("2026-10-25T00:30:00Z", "25 Oct 02:30 UTC+02:00")]
    [InlineData("2026-10-25T01:30:00Z", "25 Oct 02:30 UTC+01:00")]
    [InlineData("2020-01-08T08:05:07Z", "8 Jan 2020 09:05:07 Europe/Berlin")]
    public void A_printed_time_is_read_as_the_same_time_also_in_the_repeated_hour(string time, string printed)
    {
        var when = DateTimeOffset.Parse(time, CultureInfo.InvariantCulture);

        Assert.Equal(printed, JobText.Time(when, TimeZoneInfo.FindSystemTimeZoneById(TimeZones.Berlin), s_now));
        Assert.Equal(when, TimeInput.ParseUnambiguous(printed, s_now, isUtcImplied: false));
    }

    [Theory]
    [InlineData("12:00", true, true)]
    [InlineData("12:14", true, false)]
    [InlineData("12:14 Europe/Berlin", false, true)]
    [InlineData("13:14 Europe/Berlin", false, false)]
    [InlineData("24 Oct 02:30", true, true)]
    [InlineData("24 Oct 02:30", false, false)]
    [InlineData("2026-10-24T02:30:00", false, false)]
    [InlineData("2026-10-24T02:30:00-05:00", false, true)]
    [InlineData("24 Oct 02:30 UTC", false, true)]
    [InlineData("8 Mar 02:30 UTC", false, false)]
    [InlineData("8 Mar 2026 02:30 UTC", false, true)]
    [InlineData("24 Oct 02:30 UTC-03:30", false, true)]
    [InlineData("24 Oct 02:30 UTC+19:00", false, false)]
    [InlineData("25 Oct 02:30 Europe/Berlin", true, false)]
    public void A_time_is_accepted_only_if_it_has_one_meaning(string text, bool isUtcImplied, bool isAccepted) =>
        Assert.Equal(isAccepted, TimeInput.ParseUnambiguous(text, s_now, isUtcImplied) is not null);

    [Theory]
    [InlineData("3 Oct", "2026-10-03")]
    [InlineData("27 October", "2026-10-27")]
    [InlineData("8 Mar 2026", "2026-03-08")]
    [InlineData("2026-03-08", "2026-03-08")]
    [InlineData("8 Mar", null)]
    [InlineData("3 Oct 02:00", null)]
    [InlineData("", null)]
    public void A_date_is_accepted_only_if_it_has_one_meaning_and_no_time(string text, string? date) =>
        Assert.Equal(date, TimeInput.ParseUnambiguousDate(text, s_now)?.ToString("O", CultureInfo.InvariantCulture));
}
