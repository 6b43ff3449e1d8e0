using System.Net;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.AspNetCore;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Page;

/// <summary>Tests that the page of any replica shows what only another replica's health check can see.</summary>
[Suite(TestSuite.Slow)]
public sealed class BannerTests
{
    [Fact]
    public async Task The_banner_names_an_overdue_partition_of_another_replica()
    {
        await using var replicas = new Replicas();
        var viewer = await replicas.StartLeaderAsync("a");
        replicas.Extend = election => election
            .AddPartitionedJob("sync", JobSchedule.Every(TimeSpan.FromSeconds(1)), 1, (_, t) => Task.Delay(-1, t))
            .Services.AddSingleton<IConfiguration>(ConfiguredReplica.Of("Jobs:sync:GracePeriod=1s"));
        await replicas.StartAsync("b");
        var page = "";

        await Wait.UntilAsync(
            async () => (page = await replicas.Http.GetStringAsync(viewer.Root)).Contains("sync</a> needs attention"),
            "the banner warns",
            () => page,
            TimeSpan.FromMinutes(1));

        Assert.Matches(
            @"b: The job 'sync' is overdue for '0'\. Overdue by <span data-tick=""for""[^>]+>[0-9.]+ s",
            WebUtility.HtmlDecode(page));
    }

    [Fact]
    public async Task After_an_undone_rollout_the_banner_keeps_its_warning_and_says_how_to_clear_it()
    {
        const string Warning = "migrations</a> failed";
        await using var replicas = new Replicas();
        replicas.Extend = election => election.AddMigrations<IConfiguration>((_, _) => Task.CompletedTask);
        var old = await replicas.StartLeaderAsync("old");
        await old.Node.WaitForJobAsync("migrations");
        replicas.Extend += election => election.ListenFirst()
            .AddMigrations<IServiceProvider>((_, _) => throw new InvalidOperationException(), version: "2");
        var broken = (Candidate)(await replicas.StartAsync("new")).Node;
        await WaitForPageAsync(">new</th>");
        var waiting = Record.ExceptionAsync(() => broken.WaitForJobAsync("migrations"));
        Assert.DoesNotContain("no longer running", await WaitForPageAsync(Warning));

        await broken.StopAsync();
        await waiting;
        Assert.Contains(Warning, await WaitForPageAsync("failed on new, which is no longer running"));

        await old.Node.RunJobAsync("migrations");
        Assert.DoesNotContain("no longer running", await WaitForPageAsync("Healthy: old"));

        async Task<string> WaitForPageAsync(string text)
        {
            var page = "";
            await Wait.UntilAsync(
                async () => (page = await replicas.Http.GetStringAsync(old.Root)).Contains(text),
                $"the page shows '{text}'",
                () => page,
                TimeSpan.FromMinutes(1));
            return page;
        }
    }
}
