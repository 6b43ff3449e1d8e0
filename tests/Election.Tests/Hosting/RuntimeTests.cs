using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Hosting;

/// <summary>Tests where a host's election gets its clock, threads and randomness.</summary>
public sealed class RuntimeTests : SimulatedHostTests
{
    [Fact]
    public async Task The_applications_TimeProvider_does_not_drive_the_election()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<TimeProvider>(new FakeTimeProvider());
        builder.AddElection("shop").UseInProcess();
        var host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;

        Assert.Same(ElectionRuntime.Default.Clock, host.GetElection("shop").Context.Clock);
    }

    [Fact]
    public void A_registered_runtime_drives_the_lease_the_jobs_and_the_warm_up() => Run(async () =>
    {
        var journal = new Journal();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(World.Runtime);
        builder.AddElection("shop").UseInProcess()
            .AddJob("job", JobSchedule.Every(TimeSpan.FromMinutes(1)), () => journal.Write("ran"));
        var host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;
        await host.StartAsync();
        var node = host.GetElection("shop");
        var term = await node.UntilLeadingAsync();

        await World.DelayAsync(TimeSpan.FromMinutes(4.5));

        Assert.True(term.IsTrusted);
        Assert.Equal(5, journal.Count("ran"));
        Assert.Contains(JobCatalog.Key, (await node.Store.ReadAsync("shop", string.Empty, default)).Keys);
        Assert.Equal(2, host.Services.GetRequiredService<WarmUp>().CompletedTerms);
        await host.StopAsync();
    });

    [Fact]
    public void The_same_hosts_produce_the_same_log_in_every_simulation()
    {
        Assert.Equal(Simulate(), Simulate());

        static List<string> Simulate()
        {
            var cluster = new Partitions.Cluster();
            List<string> log = [];
            cluster.Run(async () =>
            {
                var (first, second) = (await cluster.StartAsync("a", 8), await cluster.StartAsync("b", 8));
                await cluster.UntilCountsAsync(4, 4);
                await first.Host.StopAsync();
                await cluster.UntilCountsAsync(8);
                log = [.. first.Log, .. second.Log, $"{second.Node.Id} at {Poll.Clock.GetTimestamp()}"];
            });
            return log;
        }
    }
}
