using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs;

/// <summary>
/// Tests <c>WaitForJobAsync</c>, with which a replica waits for a leader's job before it serves requests.
/// </summary>
public sealed class WaitForJobTests : SimulatedHostTests
{
    private static readonly JobSchedule Hourly = JobSchedule.Every(TimeSpan.FromHours(1));

    private readonly Journal _journal = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replica_requests_a_handover_for_a_job_the_leader_lacks_without_changing_its_priority(
        bool runsOnce) => Run(async () =>
    {
        await using var old = await CreateWithDefaultLease("old", election =>
            election.AddJob("warm", JobSchedule.Once("v1"), () => { }))
            .LeadAsync();
        await old.WaitForAsync("warm");
        var job = runsOnce ? "warm" : "other";
        await using var next = CreateWithDefaultLease("next", election =>
            election.AddJob(job, runsOnce ? JobSchedule.Once("v2") : Hourly, () => { }));

        var overlapping = Task.WhenAll(next.WaitForAsync(job), next.WaitForAsync(job));
        await next.UntilLoggedAsync("this node has requested a handover");
        Assert.Equal(0, next.Node.Priority);
        await overlapping;

        await Poll.UntilAsync(
            async () => (await Store.ListAsync(Replica.Election, default)).All(member => member.Priority == 0),
            "the request is withdrawn");
    });

    [Fact]
    public void A_replica_that_took_over_leadership_to_run_a_job_resigns_if_that_job_fails() => Run(async () =>
    {
        await using var old = await CreateWithDefaultLease("old", _ => { }).LeadAsync();
        var firstTerm = old.Node.Snapshot().Term;
        await using var next = CreateWithDefaultLease("next", election =>
            election.AddJob("warm", Hourly, () => throw new InvalidOperationException("The cache is full.")));

        var waiting = next.WaitForAsync("warm");
        await next.UntilLoggedAsync("resigns so that another node can lead, because job 'warm' failed");
        await Poll.UntilAsync(() => old.Node.Leadership?.Token > firstTerm, "the old build leads again");

        Assert.False(waiting.IsCompleted);
    });

    [Fact]
    public void A_replica_logs_the_error_and_requests_no_handover_if_the_awaited_job_fails_on_the_leader() =>
        Run(async () =>
        {
            await using var leader = await CreateFailing("leader").LeadAsync();
            await using var follower = CreateFailing("follower");

            _ = follower.WaitForAsync("seed");
            await follower.UntilLoggedAsync("it failed on leader: The database is read-only.");
            await Poll.UntilAsync(
                async () => await leader.StateAsync("seed") is { Runs: >= 3 },
                "the leader has retried for longer than a replica waits for a catalog");

            Assert.DoesNotContain(follower.Log, line => line.Contains("handover", StringComparison.Ordinal));

            Replica CreateFailing(string node) => new(
                node,
                Store,
                election =>
                    election.AddJob("seed", JobSchedule.Once("v1"), () =>
                        throw new InvalidOperationException("The database is read-only.")));
        });

    [Fact]
    public void A_replica_requests_no_handover_for_a_job_that_is_not_due() => Run(async () =>
    {
        await using var old =
            await new Replica("old", Store, election => election.AddJob("other", Hourly, () => { })).LeadAsync();
        await using var next = new Replica("next", Store, election =>
            election.AddJob("leap-day", JobSchedule.Cron("0 0 29 2 MON").MatchBothDays(), () => { }));

        _ = next.WaitForAsync("leap-day");

        await next.UntilLoggedAsync("it is next due at");
    });

    [Fact]
    public void Until_the_host_starts_only_the_awaited_job_and_the_run_once_jobs_before_it_run() => Run(async () =>
    {
        await using var replica = new Replica(
            "one",
            Store,
            election => election
                .AddJob("periodic", Hourly, () => _journal.Write("periodic"))
                .AddJob("before", JobSchedule.Once("1"), () => _journal.Write("before"))
                .AddJob("awaited", JobSchedule.Once("1"), () => _journal.Write("awaited"))
                .AddJob("after", JobSchedule.Once("1"), () => _journal.Write("after")),
            options => options.WhileLeading.Add(_ => Task.Run(() => _journal.Write("function"))));

        await replica.WaitForAsync("awaited");
        _journal.Write("host starts");
        await replica.StartAsync();
        await Task.WhenAll(_journal.UntilAsync("periodic"), _journal.UntilAsync("function"));

        Assert.Equal(
            ["before", "awaited", "host starts", "after", "periodic"],
            _journal.Lines.Where(line => line != "function"));
        Assert.DoesNotContain("function", _journal.Lines.Take(3));
    });

    [Theory]
    [InlineData("GetDocument.Insider", true)]
    [InlineData("ef", true)]
    [InlineData("Shop", false)]
    public void Build_time_tools_are_recognized_by_their_entry_assembly(string assembly, bool isTool) =>
        Assert.Equal(isTool, BuildTool.Is(assembly));

    /// <summary>
    /// Creates a replica with the default lease, because a leader yields to a handover request only after the first
    /// lease duration of its term.
    /// </summary>
    private Replica CreateWithDefaultLease(string node, Action<ElectionBuilder> add) =>
        new(node, Store, add, options => options.LeaseDuration = Replica.DefaultLeaseDuration);
}
