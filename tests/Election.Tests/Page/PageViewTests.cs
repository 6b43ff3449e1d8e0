using AspireElection.Dashboard;
using AspireElection.Dashboard.Timeline;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace AspireElection.Tests.Page;

/// <summary>Tests the parsing of the page's query string.</summary>
public sealed class PageViewTests
{
    [Theory]
    [InlineData("at=2026-11-21T14:03:22Z", "2026-11-21T14:03:22.000")]
    [InlineData("at=2026-11-21T14:03:22.5Z", "2026-11-21T14:03:22.500")]
    [InlineData("at=2026-11-21T14:03:22", "2026-11-21T14:03:22.000")]
    [InlineData("at=2026-11-21T14:03", "2026-11-21T14:03:00.000")]
    [InlineData("at=2026-11-21+14:03", "2026-11-21T14:03:00.000")]
    [InlineData("at=2026-11-21T15:03:22%2B01:00", "2026-11-21T14:03:22.000")]
    [InlineData("at=2026-11-21T15:03:22+01:00", "2026-11-21T14:03:22.000")]
    [InlineData("at=14:03:22", "2026-11-21T14:03:22.000")]
    [InlineData("at=+14:03:22+UTC+", "2026-11-21T14:03:22.000")]
    [InlineData("at=18:00", "2026-11-20T18:00:00.000")]
    [InlineData("at=3+Nov+23:59:01", "2026-11-03T23:59:01.000")]
    [InlineData("at=20+Nov+02:00+UTC", "2026-11-20T02:00:00.000")]
    [InlineData("at=15+Jan+2026+14:03", "2026-01-15T14:03:00.000")]
    [InlineData("at=2026-11-21+14:03:22+UTC", "2026-11-21T14:03:22.000")]
    [InlineData("", null)]
    [InlineData("at=&election=", null)]
    public void Time_in_the_at_query_parameter_is_accepted_in_the_common_formats(string query, string? at)
    {
        var view = Read(query);
        Assert.Null(view.Error);
        Assert.Equal(
            at, view.At?.ToString("yyyy-MM-dd'T'HH:mm:ss.fff", System.Globalization.CultureInfo.InvariantCulture));
    }

    [Theory]
    [InlineData("at=yesterday", "at is 'yesterday'; allowed: a time such as 2026-11-21T14:10:00Z")]
    [InlineData("at=2026-13-41T00:00:00Z", "at is '2026-13-41T00:00:00Z'; allowed")]
    [InlineData("at=0001-01-01T00:00:00Z", "at is '0001-01-01T00:00:00Z'; allowed")]
    [InlineData("at=2026-11-21T14:10:01Z", "which is in the future")]
    [InlineData("at=2026-11-21T14:03:22Z&at=2026-11-21T14:03:23Z", "at is '2026-11-21T14:03:22Z,2026-11-21T14:03:23Z'")]
    [InlineData("at=22+Nov+02:00+UTC", "which is in the future")]
    [InlineData("at=31+Nov+02:00", "at is '31 Nov 02:00'; allowed")]
    [InlineData("at=25:00", "at is '25:00'; allowed")]
    [InlineData("at=14:03+Nowhere", "at is '14:03 Nowhere'; allowed")]
    [InlineData("at=14:03+Europe", "at is '14:03 Europe'; allowed")]
    [InlineData("range=1h", "range is '1h'; allowed: auto, 1m, 15m, 24h")]
    [InlineData("election=c", "election is 'c'; this page shows: a, b")]
    public void Invalid_query_parameter_produces_a_one_line_error_and_the_live_view(string query, string line)
    {
        var view = Read(query);
        Assert.Null(view.At);
        Assert.Contains(line, view.Error, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', view.Error!);
    }

    [Fact]
    public void Time_with_a_zone_uses_the_offset_of_its_date()
    {
        var view = Read($"at=1+Jul+02:00+{TimeZones.Berlin}");

        Assert.Equal(new DateTimeOffset(2026, 7, 1, 0, 0, 0, TimeSpan.Zero), view.At);
    }

    [Fact]
    public void Link_to_a_leader_change_rounds_its_time_up_to_the_next_millisecond()
    {
        var at = FixedClock.At("14:03:22") + TimeSpan.FromTicks(1);
        var link = PageLinks.AtTime(at, "a", TimelineRange.Day);
        Assert.Equal("./?at=2026-11-21T14:03:22.001Z&election=a&range=24h", link);
        Assert.True(Read(link[2..]).At >= at);
    }

    private static PageView Read(string query) =>
        PageView.Read(new QueryCollection(QueryHelpers.ParseQuery(query)), ["a", "b"], FixedClock.Now);
}
