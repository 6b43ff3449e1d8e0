using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Migrations;

/// <summary>
/// Tests how steps with a version are recognized across builds. A build is written as its steps, such as
/// <c>a1 B2</c>: the letter is the change, in upper case if the step has a name, and the rest is the version.
/// </summary>
public sealed class VersionedStepTests : SimulatedHostTests
{
    private const string StepsKey = "jobs/migrations/steps";

    private readonly Journal _journal = new();
    private string? _failing;

    [Theory]
    [InlineData("A1 B2 > B2", "a1 b2")]
    [InlineData("A1 > B1 A1", "a1 b1")]
    [InlineData("A1 > B1", "a1 b1")]
    [InlineData("A1 B2 > A2 B3 > A1 B2", "a1 b2 a2 b3")]
    [InlineData("A1 A2 > A2 A3", "a1 a2 a3")]
    [InlineData("a1 > a2 > a1", "a1 a2")]
    [InlineData("a1 > A1 B2 > a1", "a1 b2")]
    [InlineData("a1 > A2 > B1 A2", "a1 a2 b1")]
    [InlineData("a1 > a2 > A2 B1", "a1 a2 b1")]
    [InlineData("a1 b2 > a1 b2 > A1 B2 > C2 B2 > a1 b2", "a1 b2 c2")]
    public void Each_step_runs_once_when_its_neighbors_change(string builds, string expected) => Run(async () =>
    {
        foreach (var build in builds.Split(" > "))
            await DeployAsync(build);

        Assert.Equal(expected.Split(' '), _journal.Lines);
    });

    [Theory]
    [InlineData("a1 b2", "b2", "It is unclear whether the migration step of System.IServiceProvider with version '2'")]
    [InlineData("a1 b2", "A2 B3", "It is unclear whether the migration step 'a' with version '2' has run")]
    [InlineData("a1", "B1 A1", "It is unclear whether the migration step 'a' with version '1' has run")]
    [InlineData("A1 B2", "b2", "keep any name that it had")]
    [InlineData("a1", "b1 a2", "have changed, and have no names")]
    public void No_step_runs_if_a_record_may_belong_to_another_step(string first, string second, string error) =>
        Run(async () =>
        {
            await DeployAsync(first);
            var applied = _journal.Lines.ToList();

            await using (var refused = Create(second))
            {
                var waiting = refused.WaitForAsync();
                await refused.UntilLoggedAsync(error);
                Assert.False(waiting.IsCompleted);
            }

            await DeployAsync(first);
            Assert.Equal(applied, _journal.Lines);
        });

    [Theory]
    [InlineData("a1 b1", "not all have a name")]
    [InlineData("A1 b2", "not all have a name")]
    [InlineData("A1 A1", "'a' with version '1' was added twice")]
    public void The_host_does_not_start_if_two_steps_cannot_be_distinguished(string build, string expected) =>
        Run(async () =>
        {
            await using var replica = Create(build);

            var error = await Assert.ThrowsAsync<InvalidOperationException>(replica.StartAsync);

            Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void Records_by_position_carry_over_to_named_steps_and_are_continued() => Run(async () =>
    {
        await using (var old = new Candidate("shop.migrations", Store, new(), logger: null, World.Runtime))
        {
            await old.UntilLeadingAsync();
            await Store.WriteAsync(old.Leadership!.Term, StepsKey, JobRecord.ToJson([Id(0, 1), Id(1, 1)]), default);
        }

        await DeployAsync("A1 B1 C2");

        Assert.Equal(["c2"], _journal.Lines);
        var entries = await Store.ReadAsync("shop.migrations", StepsKey, default);
        Assert.Equal([Id(0, 1), Id(1, 1), Id(2, 2)], JobRecord.ParseVersions(entries[StepsKey]));

        static string Id(int position, int version) => $"System.IServiceProvider#{position}:{version}";
    });

    [Theory]
    [InlineData("a1 b2")]
    [InlineData("A1 B2")]
    public void Another_replica_continues_after_the_last_step_that_has_succeeded(string build) => Run(async () =>
    {
        _failing = "b2";
        await using (var first = Create(build))
        {
            _ = first.WaitForAsync();
            await first.UntilLoggedAsync("will be retried");
        }

        _failing = null;
        await DeployAsync(build);

        Assert.Equal(["a1", "b2"], _journal.Lines);
    });

    [Fact]
    public void A_build_with_many_steps_repeats_none() => Run(async () =>
    {
        var build = string.Join(' ', Enumerable.Range(1, 120).Select(version => $"A{version}"));

        await DeployAsync(build);
        await DeployAsync($"B1 {build}");
        await DeployAsync("B1");

        Assert.Equal(121, _journal.Lines.Count);
    });

    [Fact]
    public void Run_again_repeats_a_step_once_although_a_later_step_keeps_failing() => Run(async () =>
    {
        await using var replica = Create("A1 B1");
        await replica.WaitForAsync();

        _failing = "b1";
        await replica.Node.RunJobAsync("migrations");
        await World.DelayAsync(TimeSpan.FromSeconds(20));
        _failing = null;
        await replica.WaitForAsync();

        Assert.Equal(["a1", "b1", "a1", "b1"], _journal.Lines);
    });

    [Theory]
    [InlineData("a1", "A1 C2")]
    [InlineData("A1 B1", "C2 B1 A1")]
    public void A_leader_records_its_steps_again_after_the_store_has_lost_its_data(string build, string next) =>
        Run(async () =>
        {
            await DeployAsync(build);
            await using var survivor = await Create(build).LeadAsync();
            await World.DelayAsync(TimeSpan.FromSeconds(1));
            var term = survivor.Node.Leadership!.Token;

            await LoseRecordsAsync(survivor);
            await survivor.Node.ResignAsync();
            await Poll.UntilAsync(() => survivor.Node.Leadership?.Token > term, "the survivor leads again");
            await World.DelayAsync(TimeSpan.FromSeconds(1));
            await using var successor = Create(next);
            await successor.WaitForAsync();

            Assert.Equal([.. build.ToLowerInvariant().Split(' '), "c2"], _journal.Lines);
        });

    [Fact]
    public void A_follower_that_has_seen_the_steps_succeed_does_not_repeat_them_after_the_store_has_lost_its_data() =>
        Run(async () =>
        {
            await using var leader = await Create("A1 B1").LeadAsync();
            await leader.WaitForAsync();
            await using var follower = await Create("A1 B1", waits: false).StartAsync();
            await World.DelayAsync(TimeSpan.FromSeconds(1));

            await LoseRecordsAsync(leader);
            await leader.Host.StopAsync();
            await follower.WaitForAsync();

            Assert.Equal(["a1", "b1"], _journal.Lines);
        });

    [Theory]
    [InlineData(20, false, "began finished")]
    [InlineData(20, true, "began finished")]
    [InlineData(40, true, "began canceled began finished")]
    public void A_planned_stop_lets_a_step_finish_until_its_time_is_nearly_over(
        int seconds, bool observesToken, string expected) => Run(async () =>
    {
        await using (var first = CreateSlow())
        {
            var start = first.StartAsync();
            await _journal.UntilAsync("began");
            first.Host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
            var stoppedAt = World.Clock.GetTimestamp();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
            Assert.InRange(World.Clock.GetElapsedTime(stoppedAt).TotalSeconds, 19, 29);
        }

        await using var second = await CreateSlow().StartAsync();

        Assert.Equal(expected.Split(' '), _journal.Lines);

        Replica CreateSlow() => new(
            "node",
            Store,
            election => election.AddMigrations<IServiceProvider>(ConvertAsync, "1"),
            options => options.DrainLimit = new ElectionOptions().DrainLimit);

        async Task ConvertAsync(IServiceProvider services, CancellationToken cancellationToken)
        {
            var token = observesToken ? cancellationToken : CancellationToken.None;
            _journal.Write("began");
            await World.Clock.PauseAsync(TimeSpan.FromSeconds(seconds), token);
            _journal.Write(token.IsCancellationRequested ? "canceled" : "finished");
        }
    });

    private async Task DeployAsync(string build)
    {
        await using var replica = Create(build);
        await replica.WaitForAsync();
    }

    private Replica Create(string build, bool waits = true) => new(
        $"node-{Guid.NewGuid():N}",
        Store,
        election =>
        {
            foreach (var step in build.Split(' '))
            {
                var change = step.ToLowerInvariant();
                election.AddStep(() => Apply(change), version: step[1..], char.IsUpper(step[0]) ? change[..1] : null);
            }
        },
        options => options.WaitForMigrations = waits);

    private void Apply(string change)
    {
        if (change == _failing)
            throw new InvalidOperationException("A column has nulls.");

        _journal.Write(change);
    }

    private async Task LoseRecordsAsync(Replica leader)
    {
        await using var migrator = new Candidate("shop.migrations", Store, new(), logger: null, World.Runtime);
        await migrator.UntilLeadingAsync();
        foreach (var term in new[] { leader.Node.Leadership!.Term, migrator.Leadership!.Term })
        {
            foreach (var key in (await Store.ReadAsync(term.Election, "", default)).Keys.ToList())
                await Store.DeleteAsync(term, key, default);
        }
    }
}
