using System.Net;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.AspNetCore;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Page;

/// <summary>Tests that the page of any replica shows what only another replica's health check can see.</summary>
[Suite(TestSuite.Smoke)]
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

        Assert.Matches("b: The job 'sync' is overdue by [0-9]+ s for '0'", WebUtility.HtmlDecode(page));
    }
}
