using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Conformance;

/// <summary>Operator control: job commands use a side election, and standby uses the member list.</summary>
public abstract partial class StoreConformance<TStore>
{
    [Fact]
    public async Task Commands_from_a_standby_node_reach_the_leader_and_a_pause_outlasts_it()
    {
        var runs = new ConcurrentQueue<string>();
        var standbyHost = await StartHostAsync("standby", isStandby: true, runs.Enqueue);
        await using var standbyScope = (IAsyncDisposable)standbyHost;
        var standby = CandidateOf(standbyHost);
        await standby.RunJobAsync("report");
        var leaderHost = await StartHostAsync("leader", isStandby: false, runs.Enqueue);
        await using var leaderScope = (IAsyncDisposable)leaderHost;
        var leader = CandidateOf(leaderHost);
        await UntilRun("report on leader");
        await UntilRun("tick on leader");
        await Until(
            async () => (await leader.Store.ListAsync(Election, TestCancellation))
                .Where(member => member.IsStandby).Select(member => member.Id.NodeId).SequenceEqual(["standby"]),
            "the standby node is listed");

        await Task.WhenAll(standby.PauseJobAsync("tick"), leader.PauseJobAsync("tick"));
        await leaderHost.StopAsync();
        standby.Standby = false;
        await standby.RunJobAsync("report");
        await UntilRun("report on standby");
        Assert.DoesNotContain("tick on standby", runs);

        await standby.ResumeJobAsync("tick");
        await UntilRun("tick on standby");

        Task UntilRun(string run) => Wait.UntilAsync(() => runs.Contains(run), run, () => string.Join('\n', runs));

        static Candidate CandidateOf(IHost host) => host.Services.GetRequiredService<Elections>().Candidates[0];
    }

    /// <summary>Starts a host with the manual job "report" and the frequent job "tick".</summary>
    private async Task<IHost> StartHostAsync(string nodeId, bool isStandby, Action<string> onRun)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var election = builder.AddElection(Election, options =>
        {
            (options.NodeId, options.Standby, options.WarmUp) = (nodeId, isStandby, false);
            (options.LeaseDuration, options.DrainLimit) = (LongLease, LongLease);
            options.RetryPeriod = TimeSpan.FromMilliseconds(500);
        }).UseStore(await OpenStoreAsync());
        AddJob("report", JobSchedule.Manual);
        AddJob("tick", JobSchedule.Every(TimeSpan.FromMilliseconds(200)));
        var host = builder.Build();
        await host.StartAsync();
        return host;

        void AddJob(string name, JobSchedule schedule) => election.AddLeaderJob(name, schedule, (_, _) =>
        {
            onRun($"{name} on {nodeId}");
            return Task.CompletedTask;
        });
    }
}
