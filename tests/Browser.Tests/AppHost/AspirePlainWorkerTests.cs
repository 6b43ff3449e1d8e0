using AspireElection.Tests.Browsing;

namespace AspireElection.Tests.AppHost;

/// <summary>Opens the real Aspire dashboard of an application's own AppHost, whose project has no endpoint.</summary>
public sealed class AspirePlainWorkerTests
{
    [Fact]
    public async Task The_dashboard_shows_roles_and_runs_a_failed_job_and_stopping_the_AppHost_logs_no_requests()
    {
        AppHostProcess.SkipUnlessLinux();
        await using var chromium = await Chromium.StartAsync();
        var folder = Directory.CreateTempSubdirectory("election-plain-");
        try
        {
            using var host = Start(folder);
            var page = await (await chromium.NewContextAsync(new())).NewPageAsync();
            page.SetDefaultTimeout((float)Wait.Startup.TotalMilliseconds);
            var login = new Uri(await LoginLinkAsync(host));
            await page.GotoAsync(login.AbsoluteUri);

            var leader = page.Locator(".resource-row").Filter(new() { HasText = "shop: leader" });
            var name = await leader.GetAttributeAsync("data-resource-name");
            await AspireRun.Expect(AspireRun.RowOf(page, "shop")).ToContainTextAsync($"{name} leads");
            await page.GotoAsync(new Uri(login, $"/resources/{name}").AbsoluteUri);
            await AspireRun.Expect(page.GetByText("Role (shop)").First).ToBeVisibleAsync();
            await AspireRun.Expect(page.GetByText("Term (shop)").First).ToBeVisibleAsync();

            await RepairJobAsync(page, login, Path.Combine(folder.FullName, "report.fails"));

            // The dashboard streams from the AppHost only after a browser has opened it.
            host.Send(Signal.Terminate);
            await host.WaitForExitAsync(Wait.Startup);
            Assert.Equal(0, host.ExitCode);
            Assert.DoesNotContain(host.Lines, l => l.Contains("DashboardService/", StringComparison.Ordinal));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task RepairJobAsync(IPage page, Uri dashboard, string fault)
    {
        await File.WriteAllTextAsync(fault, "");
        await page.GotoAsync(new Uri(dashboard, "/").AbsoluteUri);
        var row = AspireRun.RowOf(page, "report");
        await row.GetByRole(AriaRole.Button, new() { Name = "Run now" }).ClickAsync();
        await AspireRun.Expect(row).ToContainTextAsync("Failed");
        await AspireRun.Expect(row).ToContainTextAsync("The <b>report</b> server is down.");

        File.Delete(fault);
        await row.GetByRole(AriaRole.Button, new() { Name = "Run now" }).ClickAsync();
        await AspireRun.Expect(row).ToContainTextAsync("Scheduled");
        await page.GotoAsync(new Uri(dashboard, "/consolelogs/resource/report").AbsoluteUri);
        await AspireRun.Expect(page.GetByText("failed on plain-")).ToHaveCountAsync(1);
        await AspireRun.Expect(page.GetByText("done on plain-")).ToHaveCountAsync(1);
    }

    private static AppHostProcess Start(DirectoryInfo folder) => new(
        typeof(Projects.PlainAppHost),
        new Dictionary<string, string>
        {
            ["ASPIRE_ALLOW_UNSECURED_TRANSPORT"] = "true",
            ["ASPNETCORE_URLS"] = FreeAddress(),
            ["ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL"] = FreeAddress(),
        },
        $"--Folder={folder.FullName}");

    private static string FreeAddress()
    {
        using var listener = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        listener.Start();
        return $"http://localhost:{((System.Net.IPEndPoint)listener.LocalEndpoint).Port}";
    }

    private static Task<string> LoginLinkAsync(AppHostProcess host) =>
        Wait.UntilAsync<string>("the login link of the Aspire dashboard", Wait.Startup, () => Task.FromResult((
            host.Lines.SelectMany(l => l.Split(' '))
                .FirstOrDefault(word => word.Contains("/login?t=", StringComparison.Ordinal)),
            string.Join(' ', host.Errors))));
}
