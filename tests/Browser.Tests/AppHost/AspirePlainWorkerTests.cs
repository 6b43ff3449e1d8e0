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

            var leader = page.GetByRole(AriaRole.Row).Filter(new() { HasText = "shop: leader" });
            await leader.WaitForAsync();
            var name = (await leader.InnerTextAsync()).Contains("plain-1", StringComparison.Ordinal)
                ? "plain-1"
                : "plain-2";
            await page.GotoAsync(new Uri(login, $"/?resource={name}").AbsoluteUri);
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
        var row = page.GetByRole(AriaRole.Row).Filter(new() { HasText = "0 2 1 1 *" });
        await row.GetByLabel("Run now").First.ClickAsync();
        await AspireRun.Expect(row).ToContainTextAsync("Failed");
        await AspireRun.Expect(row).ToContainTextAsync("The <b>report</b> server is down.");

        File.Delete(fault);
        // Aspire disables a button for a second after its command, which Playwright does not see on a custom element.
        await AspireRun.Expect(row.Locator("[aria-label='Run now'][disabled]")).ToHaveCountAsync(0);
        await row.GetByLabel("Run now").First.ClickAsync();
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
