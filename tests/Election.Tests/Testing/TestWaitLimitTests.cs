using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Testing;

/// <summary>The waits of a <c>Program.cs</c> whose store a test has replaced.</summary>
public sealed class TestWaitLimitTests : SimulatedHostTests
{
    [Theory]
    [InlineData("migrations")]
    [InlineData("warm-cache")]
    public void A_failing_migration_ends_the_wait_with_its_error(string job) => Run(async () =>
    {
        await using var replica = Create(migrate: () => throw new IOException("The column exists."));

        Assert.Contains("The column exists.", await FailsAfterAsync(replica, job, seconds: 20));
    });

    [Fact]
    public void A_wait_that_needs_a_leader_before_the_host_starts_names_the_job_and_the_remedy() => Run(async () =>
    {
        await using var replica = Create(migrate: () => { });

        Assert.Matches("'warm-cache'.*application setting", await FailsAfterAsync(replica, "warm-cache", seconds: 10));
    });

    [Fact]
    public void A_started_host_waits_for_as_long_as_the_test_takes_to_choose_a_leader() => Run(async () =>
    {
        var test = CreateTestElection();
        await using var replica = Create(migrate: () => { }, store: test);
        await replica.StartAsync();
        var wait = replica.Node.WaitForJobAsync("warm-cache");

        await Task.Delay(TimeSpan.FromSeconds(30), World.Clock);
        await test.LeadAsync(replica.Node);

        await wait;
    });

    [Fact]
    public void Disabled_migrations_do_not_run_and_hold_nothing_back() => Run(async () =>
    {
        var (test, runs) = (CreateTestElection(), 0);
        await using var replica = Create(() => runs++, "Jobs:migrations:Enabled=false", test);

        await replica.Node.WaitForJobAsync("migrations");
        await replica.StartAsync();
        await test.LeadAsync(replica.Node);
        await replica.Node.WaitForJobAsync("warm-cache");

        Assert.Equal(0, runs);
    });

    private Replica Create(Action migrate, string setting = "WarmUp=false", IElectionStore? store = null) =>
        new("node", store ?? CreateTestElection(), election =>
        {
            election.Services.AddSingleton<IConfiguration>(ConfiguredReplica.Of(setting));
            election.AddStep(migrate).AddJob("warm-cache", JobSchedule.Every(TimeSpan.FromHours(1)), () => { });
        });

    private async Task<string> FailsAfterAsync(Replica replica, string job, int seconds)
    {
        var startedAt = World.Clock.GetTimestamp();
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => replica.Node.WaitForJobAsync(job));
        Assert.InRange(World.Clock.GetElapsedTime(startedAt).TotalSeconds, seconds, seconds + 1);
        return error.Message;
    }
}
