using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting;

/// <summary>Tests paused and disabled hosted services, and migrations on a standby node.</summary>
public sealed class SuspendedWorkTests : SimulatedHostTests
{
    private readonly Journal _journal = new();

    [Fact]
    public void A_pause_stops_only_that_service_and_a_resume_starts_a_new_instance() => Run(async () =>
    {
        await using var leader = await new Replica("a", Store, AddServices).LeadAsync();
        await using var follower = await new Replica("b", Store, AddServices).StartAsync();
        await _journal.UntilAsync("second started");

        await follower.Node.PauseJobAsync("first");
        await Poll.UntilAsync(
            async () => (await follower.StateAsync("first"))?.Status == LeaderJobStatus.Paused, "paused");
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => follower.Node.RunJobAsync("first"));
        await follower.Node.ResumeJobAsync("first");
        await _journal.UntilAsync("first started", times: 2);

        Assert.Contains("Election 'shop': stored the command to pause job 'first'", follower.Log);
        Assert.EndsWith("is paused. Resume it instead.", error.Message, StringComparison.Ordinal);
        Assert.Equal(
            ["first started", "second started", "first stopped", "first disposed", "first started"], _journal.Lines);
    });

    [Fact]
    public void A_service_that_is_resumed_while_it_is_still_stopping_starts_again() => Run(async () =>
    {
        var mayStop = new TaskCompletionSource();
        await using var leader = await new Replica("a", Store, election =>
            election.AddHostedService(
                _ => new Service("first", _journal, mayStop.Task), Declarations.EndsItsWork, "first")).LeadAsync();
        await _journal.UntilAsync("first started");
        await leader.Node.PauseJobAsync("first");
        await _journal.UntilAsync("first stopped");

        await leader.Node.ResumeJobAsync("first");
        mayStop.SetResult();

        await _journal.UntilAsync("first started", times: 2);
    });

    [Fact]
    public void After_a_restart_a_paused_service_stays_stopped_and_later_services_do_not_wait_for_it() =>
        Run(async () =>
        {
            await using (var before = new Replica("a", Store, AddServices))
                await before.Node.PauseJobAsync("first");
            await using var after = await new Replica("a", Store, AddServices).LeadAsync();
            var ledAt = World.Clock.Now;

            await _journal.UntilAsync("second started");

            Assert.Equal(["second started"], _journal.Lines);
            Assert.Contains("Election 'shop': job 'first' is paused", after.Log);
            Assert.InRange(World.Clock.GetElapsedTime(ledAt), TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
        });

    [Fact]
    public void A_reload_that_disables_a_service_stops_it_and_one_that_enables_it_starts_it() => Run(async () =>
    {
        await using var replica = await ConfiguredReplica.Create(AddServices).LeadAsync();
        await _journal.UntilAsync("second started");

        replica.Reload("Jobs:second:Enabled=false");
        await _journal.UntilAsync("second disposed");
        replica.Reload("Jobs:second:Enabled=true");

        await _journal.UntilAsync("second started", times: 2);
    });

    [Fact]
    public void A_run_request_restarts_a_failed_service_without_its_backoff() => Run(async () =>
    {
        var starts = 0;
        await using var replica = await new Replica("a", Store, election =>
            election.AddHostedService<Service>(
                _ => Interlocked.Increment(ref starts) <= 7
                    ? throw new InvalidOperationException("Not yet.")
                    : new Service("flaky", _journal),
                Declarations.EndsItsWork,
                "flaky")).LeadAsync();

        // Seven failures would otherwise back off for more than two minutes.
        await Poll.UntilAsync(
            async () =>
            {
                if (_journal.Count("flaky started") == 0)
                    await replica.Node.RunJobAsync("flaky");
                return _journal.Count("flaky started") > 0;
            },
            "the service has started");
    });

    [Fact]
    public void A_wait_for_a_job_that_was_resumed_under_a_build_without_it_requests_a_handover() => Run(async () =>
    {
        await using (var paused = new Replica("new", Store, AddJob))
        {
            await paused.Node.PauseJobAsync("job");
            await paused.LeadAsync();
            await Poll.UntilAsync(async () => await paused.StateAsync("job") is not null, "the pause is recorded");
        }

        await using var old = await new Replica("old", Store, _ => { }).LeadAsync();
        await using var waiting = new Replica("new", Store, AddJob);
        _ = waiting.WaitForAsync("job");
        await waiting.UntilLoggedAsync("it is paused");

        await old.Node.ResumeJobAsync("job");

        await waiting.UntilLoggedAsync("has requested a handover");

        static void AddJob(ElectionBuilder election) => election.AddJob("job", JobSchedule.Once("1"), () => { });
    });

    [Fact]
    public void A_standby_node_migrates_only_after_it_leaves_standby() => Run(async () =>
    {
        await using var replica = new Replica(
            "a", Store, election => election.AddStep(() => _journal.Write("migrated")), o => o.Standby = true);
        var waiting = replica.WaitForAsync();
        await replica.UntilLoggedAsync("this node is on standby and does not migrate");
        await Assert.ThrowsAsync<InvalidOperationException>(() => replica.Node.RunJobAsync("migrations"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => replica.Node.PauseJobAsync("migrations"));
        Assert.Empty(_journal.Lines);

        replica.Node.Standby = false;
        await waiting;
        Assert.Equal(["migrated"], _journal.Lines);

        await replica.Node.RunJobAsync("migrations");
        await _journal.UntilAsync("migrated", times: 2);
    });

    [Fact]
    public void A_node_that_enters_standby_stops_waiting_for_the_migration_lease() => Run(async () =>
    {
        var held = await Store.AcquireAsync(
            new Candidacy("shop.migrations", new("other", "1"), TimeSpan.FromMinutes(5)), default);
        await using var replica =
            new Replica("a", Store, election => election.AddStep(() => _journal.Write("migrated")));
        var waiting = replica.WaitForAsync();
        await replica.UntilLoggedAsync("other holds the migration lease");

        replica.Node.Standby = true;
        await Store.ReleaseAsync(held.Term, default);
        await replica.UntilLoggedAsync("this node is on standby and does not migrate");

        Assert.Empty(_journal.Lines);
        Assert.False(waiting.IsCompleted);
    });

    private void AddServices(ElectionBuilder election) => election
        .AddHostedService(_ => new Service("first", _journal), Declarations.EndsItsWork, "first")
        .AddHostedService(_ => new Service("second", _journal), Declarations.EndsItsWork, "second");

    private sealed class Service(string name, Journal journal, Task? mayStop = null) : IHostedService, IDisposable
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            journal.Write($"{name} started");
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken)
        {
            journal.Write($"{name} stopped");
            return mayStop ?? Task.CompletedTask;
        }

        public void Dispose() => journal.Write($"{name} disposed");
    }
}
