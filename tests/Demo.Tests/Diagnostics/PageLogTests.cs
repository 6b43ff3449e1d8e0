using System.Net;
using AspireElection.Tests.Page;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Diagnostics;

/// <summary>Tests what the demo's election page logs.</summary>
[Suite(TestSuite.Smoke)]
public sealed class PageLogTests : PageTestBase
{
    private const string AdminToken = "0123456789abcdef0123456789abcdef";

    [Theory]
    [InlineData("/admin", HttpStatusCode.OK, "Information")]
    [InlineData("/admin", HttpStatusCode.OK, "Trace")]
    [InlineData("/mistyped/admin", HttpStatusCode.NotFound, "Information")]
    public async Task The_token_of_the_admin_link_is_not_logged(string path, HttpStatusCode status, string level)
    {
        // Unlike the real page, this one finds the worker's appsettings.json, which filters the category Microsoft.
        var dashboard = await DashboardAsync(
            null,
            $"Logging:LogLevel:Default={level}",
            $"Logging:LogLevel:Microsoft={level}",
            $"DASHBOARD_ADMIN_TOKEN={AdminToken}",
            $"ELECTION_ADMIN_TOKEN={WorkersToken}");
        using var log = new CapturingLogger();
        dashboard.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);

        using var response = await dashboard.Http.GetAsync($"{path}?token={AdminToken}");
        await dashboard.StopAsync();

        Assert.Equal(status, response.StatusCode);
        Assert.NotEmpty(log.Lines);
        Assert.DoesNotContain(log.Lines, line => line.Contains(AdminToken, StringComparison.Ordinal));
    }
}
