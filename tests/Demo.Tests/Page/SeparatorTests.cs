using System.Net;
using System.Text.RegularExpressions;

namespace AspireElection.Tests.Page;

/// <summary>Tests the text around the links to the Aspire dashboard, as a reader sees it.</summary>
[Suite(TestSuite.Smoke)]
public sealed class SeparatorTests : PageTestBase
{
    private const string Aspire = "ASPIRE_DASHBOARD_LINK=http://localhost:15080";
    private const string Workers = "ASPIRE_WORKER_RESOURCE=worker";
    private const string NoAspire = "ASPIRE_DASHBOARD_LINK=";

    [Theory]
    [InlineData(Aspire, " · traces · logs")]
    [InlineData(NoAspire, "")]
    public async Task A_separator_follows_the_store_only_if_links_do(string aspire, string links)
    {
        await LeadAsync(Memory, "worker-1");
        var dashboard = await DashboardAsync(Memory, aspire, Workers);

        var page = await dashboard.PageAsync("worker-1");

        Assert.Equal($"{Memory.Kind} store{links}", TextOf(page, "p", "class=\"store\""));
    }

    [Theory]
    [InlineData(Aspire, "worker-1", "no address traces · logs")]
    [InlineData(Aspire, "laptop", "no address")]
    [InlineData(NoAspire, "worker-1", "no address")]
    public async Task The_links_below_the_address_of_a_member_do_not_begin_with_a_separator(
        string aspire, string node, string expected)
    {
        await JoinAsync(node, store: Memory);
        var dashboard = await DashboardAsync(Memory, aspire, Workers);

        var page = await dashboard.PageAsync("data-label=\"Address\"");

        Assert.Equal(expected, TextOf(page, "td", "data-label=\"Address\""));
    }

    [Theory]
    [InlineData(Aspire, "worker-1 traces · logs")]
    [InlineData(NoAspire, "worker-1")]
    public async Task The_links_below_the_node_of_a_run_do_not_begin_with_a_separator(string aspire, string expected)
    {
        var term = await LeadAsync(Memory, "worker-1");
        await RecordedRun.WriteAsync(Memory, term, "report", error: null);
        var dashboard = await DashboardAsync(Memory, aspire, Workers);
        await dashboard.PageAsync("job=report");

        var page = await dashboard.Http.GetStringAsync($"/job?election={Election}&job=report");

        Assert.Equal(expected, TextOf(page, "td", "data-label=\"Node\""));
    }

    /// <summary>Returns the visible text of the first element with an attribute, with collapsed spaces.</summary>
    private static string TextOf(string page, string element, string attribute)
    {
        var match = Regex.Match(page, $"<{element} [^>]*{attribute}[^>]*>(.*?)</{element}>", RegexOptions.Singleline);
        Assert.True(match.Success, $"The page has no {element} with {attribute}.");
        var visible = Regex.Replace(match.Groups[1].Value, "<span class=\"visually-hidden\">[^<]*</span>", "");
        var text = WebUtility.HtmlDecode(Regex.Replace(visible, "<[^>]*>", ""));
        return Regex.Replace(text, @"\s+", " ").Trim();
    }
}
