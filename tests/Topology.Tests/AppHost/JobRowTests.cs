using AspireElection.Resources;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.AppHost;

/// <summary>Tests the rows, commands and test methods for a worker without an endpoint.</summary>
[Suite(TestSuite.Topology)]
public sealed class JobRowTests : IAsyncDisposable
{
    private const string PlainWorker = "../PlainWorker";

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("election-rows-");
    private readonly CancellationTokenSource timeout = new(TimeSpan.FromMinutes(4));
    private DistributedApplication app = null!;
    private bool hasDashboard;

    public async ValueTask DisposeAsync()
    {
        await app.DisposeAsync();
        timeout.Dispose();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_test_causes_a_failover_and_gets_the_successor_in_one_call()
    {
        await StartAsync(_ => { });
        await app.ResourceNotifications.WaitForResourceHealthyAsync("plain", timeout.Token);
        var first = await app.WaitForLeaderAsync("shop");

        var successor = await app.FailLeaderAsync("shop");

        Assert.NotEqual(first, successor);
        Assert.Equal(successor, (await app.RunJobAsync("shop", "report")).Replica);
        await app.Services.GetRequiredService<ResourceLoggerService>().WatchAsync(first).SelectMany(batch => batch)
            .FirstAsync(line => line.Content.Contains("expired", StringComparison.OrdinalIgnoreCase), timeout.Token);
    }

    [Fact]
    public async Task A_test_makes_a_single_replica_succeed_itself()
    {
        await StartAsync(builder => builder.CreateResourceBuilder<DotnetProjectResource>("plain").WithReplicas(1));
        var leader = await app.WaitForLeaderAsync("shop");

        Assert.Equal(leader, await app.ResignLeaderAsync("shop"));
    }

    [Fact]
    public async Task A_test_runs_jobs_and_moves_the_leadership_without_sleeping()
    {
        await StartAsync(_ => { }, "report", "bill-2");

        var first = await app.WaitForLeaderAsync("shop");
        Assert.NotEqual(first, await app.ResignLeaderAsync("shop"));
        Assert.Equal(first, await app.ResignLeaderAsync("shop"));

        Assert.Equal("failed: The <b>report</b> server is down.", $"{await app.RunJobAsync("shop", "report")}");
        await UntilAsync("report", "election.job.lastError", "The <b>report</b> server is down.");
        await UntilUnhealthyAsync("shop", "report has a problem");
        await UntilAsync(
            "plain", "election.jobs", "report: Failed (unhealthy), migrations: Done, plain: Idle, bill: Idle");
        File.Delete(FileOf("report"));
        Assert.True((await app.RunJobAsync("shop", "report")).Succeeded);
        await app.ResourceNotifications.WaitForResourceAsync(
            "shop", row => row.Snapshot.State?.Style == KnownResourceStateStyles.Success, timeout.Token);
        Assert.True((await app.RunJobAsync("shop", "migrations")).Succeeded);
        Assert.Equal("The <b>bill-2</b> server is down.", (await app.RunJobAsync("shop", "bill")).Error);
        await UntilAsync("bill", "election.job.detail", "4 partitions, 1 failed");
        await app.ResourceNotifications.WaitForResourceHealthyAsync("plain", timeout.Token);
        await Assert.ThrowsAsync<ArgumentException>("job", () => app.RunJobAsync("shop", "reprot"));
        await Assert.ThrowsAsync<ArgumentException>("election", () => app.WaitForLeaderAsync("shpo"));

        var lines = await app.Services.GetRequiredService<ResourceLoggerService>().WatchAsync("report")
            .SelectMany(batch => batch).Take(2).Select(line => line.Content).ToListAsync(timeout.Token);
        Assert.Matches(@"failed on plain-.*, scheduled for \S+Z: .*is down.*done on plain-", string.Concat(lines));
    }

    [Fact]
    public async Task A_row_offers_only_the_commands_that_apply_and_is_unknown_without_replicas()
    {
        // The job has the name of its project.
        const string Row = "shop-plain";
        await StartAsync(_ => { });
        await ExpectAsync("Waiting", "run pause");

        await RunAsync(Row, "pause");
        await ExpectAsync("Paused", "run resume");
        await RunAsync(Row, "resume");
        await RunAsync(Row, "run");
        await ExpectAsync("Running", "run pause cancel");
        await RunAsync(Row, "cancel");
        await UntilAsync(Row, "election.job.detail", "last run canceled");
        Assert.False((await app.ResourceCommands.ExecuteCommandAsync(Row, "cancel")).Success);

        var leader = await app.WaitForLeaderAsync("shop");
        await RunAsync("shop", "resign");
        await UntilAsync("shop", "election.leader", leader == "plain-1" ? "plain-2" : "plain-1");

        await RunAsync("plain-1", KnownResourceCommands.StopCommand);
        await RunAsync("plain-2", KnownResourceCommands.StopCommand);
        await app.ResourceNotifications.WaitForResourceAsync(Row, "Unknown", timeout.Token);
        await ExpectAsync(null, "");

        async Task ExpectAsync(string? status, string commands) => Assert.Equal(commands, string.Join(
            ' ',
            (await UntilAsync(Row, "election.job.status", status)).Snapshot.Commands
                .Where(command => command.State == ResourceCommandState.Enabled).Select(command => command.Name)));
    }

    [Fact]
    public async Task A_project_is_unhealthy_until_its_migrations_have_succeeded()
    {
        await StartAsync(_ => { }, "migrations");

        await UntilAsync("migrations", "election.job.status", "Failed");
        var failing = await UntilUnhealthyAsync("plain", "is down");
        Assert.Equal(HealthStatus.Unhealthy, failing.Snapshot.HealthStatus);
        await app.ResourceNotifications.WaitForResourceAsync("report", "Blocked", timeout.Token);
        await app.ResourceNotifications.WaitForResourceAsync(
            "plain",
            each => each.Snapshot.Urls.Any(url => url.DisplayProperties.DisplayName.Contains("migration failing")),
            timeout.Token);

        File.Delete(FileOf("migrations"));
        await app.ResourceNotifications.WaitForResourceHealthyAsync("plain", timeout.Token);
    }

    [Fact]
    public async Task A_wait_of_a_test_ends_after_five_minutes_with_the_error_of_a_failing_migration()
    {
        await StartAsync(_ => { }, "migrations");
        await UntilUnhealthyAsync("plain", "is down");
        var resources = app.Services.GetRequiredService<DistributedApplicationModel>().Resources;
        var shop = ProjectElections.Of(resources).Single(election => election.Name == "shop");
        var clock = new FakeTimeProvider();
        var driver = new ElectionDriver(shop, app.ResourceNotifications, clock);
        var wait = driver.WaitForLeaderAsync(afterTerm: long.MaxValue, timeout.Token);

        clock.Advance(TimeSpan.FromMinutes(5) + TimeSpan.FromSeconds(1));

        var error = await Assert.ThrowsAsync<TimeoutException>(() => wait.WaitAsync(timeout.Token));
        Assert.Contains("The <b>migrations</b> server is down.", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, false, false)]
    [InlineData("audit", false, true)]
    [InlineData("audit", true, false)]
    public async Task A_second_project_in_the_election_is_reported_only_if_it_campaigns_with_other_work(
        string? extraJob, bool isObserver, bool isReported)
    {
        await StartAsync(builder => builder.AddDotnetProject("second", PlainWorker)
            .WithEnvironment("Folder", folder.FullName)
            .WithEnvironment(extraJob is null ? "Unused" : "ExtraJob", extraJob)
            .WithEnvironment("AspireElection__Observer", isObserver.ToString())
            .WithElection("shop"));

        await UntilAsync("second", "election.role", isObserver ? "observer" : "follower", "leader");
        await app.ResourceNotifications.WaitForResourceHealthyAsync("second", timeout.Token);
        var successor = await app.ResignLeaderAsync("shop");

        var row = isReported
            ? await UntilUnhealthyAsync("shop", "only 'second' has audit")
            : await UntilAsync("shop", "election.leader", successor);
        Assert.Equal(isReported ? 1 : 0, row.Snapshot.HealthReports.Length);
    }

    [Fact]
    public async Task The_runs_of_a_frequent_job_do_not_change_the_text_or_the_times_of_its_row()
    {
        await StartAsync(builder => builder.CreateResourceBuilder<DotnetProjectResource>("plain")
            .WithReplicas(1)
            .WithEnvironment("AspireElection__Jobs__report__Schedule", "1s"));
        await UntilAsync("report", "election.job.node", "node");
        var first = await app.ResourceNotifications.WaitForResourceAsync("report", IsScheduled, timeout.Token);

        var log = app.Services.GetRequiredService<ResourceLoggerService>().WatchAsync("report");
        await log.SelectMany(batch => batch).Take(8).CountAsync(timeout.Token);

        var later = await app.ResourceNotifications.WaitForResourceAsync("report", IsScheduled, timeout.Token);
        Assert.Equal(first.Snapshot.Properties.AsEnumerable(), later.Snapshot.Properties);
        Assert.Equal(first.Snapshot.StartTimeStamp, later.Snapshot.StartTimeStamp);

        static bool IsScheduled(ResourceEvent row) => row.Snapshot.State?.Text == "Scheduled";
    }

    [Fact]
    public async Task The_rows_of_cron_jobs_count_their_unfinished_runs()
    {
        await StartAsync(
            builder => builder.CreateResourceBuilder<DotnetProjectResource>("plain")
                .WithReplicas(1)
                .WithEnvironment("AspireElection__Jobs__report__Schedule", "* * * * * *")
                .WithEnvironment("AspireElection__Jobs__bill__Schedule", "* * * * * *"),
            "report",
            "bill-2");

        foreach (var job in (string[])["report", "bill"])
        {
            await app.ResourceNotifications.WaitForResourceAsync(
                job,
                row => row.Snapshot.Properties.Any(property => $"{property.Value}".Contains(" unfinished runs · ")),
                timeout.Token);
        }
    }

    [Fact]
    public async Task The_row_of_a_service_links_to_its_logs_but_not_to_traces()
    {
        hasDashboard = true;
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "scheduler.enabled"), "", timeout.Token);
        await StartAsync(builder =>
            builder.CreateResourceBuilder<DotnetProjectResource>("plain").WithReplicas(1).WithElection("mail"));

        Assert.Equal(["Logs of runs", "Traces of runs"], await ListLinksAsync("report"));
        Assert.Equal(["Logs of runs"], await ListLinksAsync("Scheduler"));

        async Task<IEnumerable<string>> ListLinksAsync(string name)
        {
            var row = await app.ResourceNotifications.WaitForResourceAsync(
                name, each => !each.Snapshot.Urls.IsEmpty, timeout.Token);
            return row.Snapshot.Urls.Select(url => url.DisplayProperties.DisplayName).Order();
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_model_in_which_the_CLI_finds_resources_has_the_rows_only_with_a_dashboard(bool hasDashboard)
    {
        this.hasDashboard = hasDashboard;
        await StartAsync(builder => builder.CreateResourceBuilder<DotnetProjectResource>("plain").WithReplicas(1));
        var resources = app.Services.GetRequiredService<DistributedApplicationModel>().Resources;

        await UntilAsync("report", "election.job", "report");

        Assert.Equal(hasDashboard, resources.TryGetByName("shop", out _));
        Assert.Equal(hasDashboard, resources.ToList().Exists(resource => resource.Name == "report"));
    }

    [Fact]
    public async Task A_store_error_takes_the_place_of_the_warning_about_a_shared_election()
    {
        // A link can be replaced by a file in one step, before the store re-creates its folder.
        var link = Path.Combine(folder.FullName, "store");
        Directory.CreateSymbolicLink(link, folder.CreateSubdirectory("locks").FullName);
        await StartAsync(builder =>
        {
            builder.CreateResourceBuilder<DotnetProjectResource>("plain").WithEnvironment("Folder", link);
            builder.AddDotnetProject("second", PlainWorker)
                .WithEnvironment("Folder", link)
                .WithEnvironment("ExtraJob", "audit")
                .WithElection("shop");
        });
        await UntilUnhealthyAsync("shop", "'plain' and 'second'");

        var file = Path.Combine(folder.FullName, "file");
        await File.WriteAllTextAsync(file, "", timeout.Token);
        File.Move(file, link, overwrite: true);

        await UntilUnhealthyAsync("shop", link);
    }

    [Fact]
    public async Task A_shared_election_is_healthy_if_each_project_also_has_a_separate_one()
    {
        await StartAsync(builder => builder.AddDotnetProject("second", PlainWorker)
            .WithEnvironment("Folder", folder.FullName)
            .WithEnvironment("SecondElection", "reports")
            .WithEnvironment("ExtraJob", "audit")
            .WithElection("shop")
            .WithElection("reports"));

        await UntilAsync("second", "election.role", "follower", "leader");
        await UntilAsync("plain", "election.role", "follower", "leader");
        await app.RunJobAsync("shop", "report");
        var successor = await app.ResignLeaderAsync("shop");

        var row = await UntilAsync("shop", "election.leader", successor);
        Assert.Empty(row.Snapshot.HealthReports);
    }

    [Fact]
    public async Task A_misspelled_election_is_reported_and_its_project_still_waits_for_its_migrations()
    {
        const string Cause = "second-1 has no election 'shpo'; it has: shop, mail";
        await StartAsync(
            builder => builder.AddDotnetProject("second", PlainWorker)
                .WithEnvironment("Folder", folder.FullName)
                .WithElection("shpo"),
            "migrations");

        await UntilUnhealthyAsync("shpo", Cause);
        await UntilUnhealthyAsync("second", "The migrations of 'shop'");
        var error = await Assert.ThrowsAsync<ArgumentException>(() => app.WaitForLeaderAsync("shpo", timeout.Token));
        Assert.Contains(Cause, error.Message, StringComparison.Ordinal);

        File.Delete(FileOf("migrations"));
        await app.ResourceNotifications.WaitForResourceHealthyAsync("second", timeout.Token);
    }

    private string FileOf(string work) => Path.Combine(folder.FullName, $"{work}.fails");

    private async Task StartAsync(Action<IDistributedApplicationBuilder> extend, params string[] failing)
    {
        Array.ForEach(failing, work => File.WriteAllText(FileOf(work), ""));
        var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.PlainAppHost>(
            [$"--Folder={folder.FullName}", "--ASPIRE_VERSION_CHECK_DISABLED=true"],
            (options, _) => options.DisableDashboard = !hasDashboard,
            timeout.Token);
        // AddDotnetProject fails on the testing builder, which is a wrapper, if the AppHost has called it too.
        extend(builder.CreateResourceBuilder<DotnetProjectResource>("plain").ApplicationBuilder);
        app = await builder.BuildAsync(timeout.Token);
        await app.StartAsync(timeout.Token);
    }

    private async Task RunAsync(string resource, string command)
    {
        var result = await app.ResourceCommands.ExecuteCommandAsync(resource, command);
        Assert.True(result.Success, result.Message);
    }

    private Task<ResourceEvent> UntilAsync(string resource, string property, params string?[] values) =>
        app.ResourceNotifications.WaitForResourceAsync(
            resource,
            e => values.Contains(e.Snapshot.Properties.FirstOrDefault(p => p.Name == property)?.Value as string),
            timeout.Token);

    private Task<ResourceEvent> UntilUnhealthyAsync(string resource, string cause) =>
        app.ResourceNotifications.WaitForResourceAsync(
            resource,
            e => e.Snapshot.HealthReports
                .Any(report => report.Status == HealthStatus.Unhealthy && $"{report.Description}".Contains(cause)),
            timeout.Token);
}
