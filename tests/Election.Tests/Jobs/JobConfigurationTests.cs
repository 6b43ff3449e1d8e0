using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Jobs;

public sealed class JobConfigurationTests : SimulatedHostTests
{
    private readonly Journal _journal = new();

    private static JobSchedule Nightly => JobSchedule.Cron("0 2 * * *", TimeZones.Berlin);

    [Theory]
    [InlineData("0 3 * * * Europe/Berlin", "Jobs:job:Schedule=0 3 * * *")]
    [InlineData("0 2 * * * Asia/Tokyo", "Jobs:job:TimeZone=Asia/Tokyo")]
    [InlineData("every 900s", "Jobs:job:Schedule=manual", "shop:Jobs:job:Schedule=15m")]
    [InlineData("every 172800s", "Jobs:job:Schedule=every 2d")]
    [InlineData("manual", "Jobs:JOB:Schedule=Manual")]
    public void Configuration_overrides_the_schedule_of_a_job(string expected, params string[] settings) =>
        Run(async () =>
        {
            await using var replica = Create(Nightly, settings);

            Assert.Equal(expected, Assert.Single(await replica.Node.GetJobsAsync()).Schedule);
        });

    [Theory]
    [InlineData("Jobs:job:Schedule=soon", "Jobs:job:Schedule is 'soon'; allowed: a cron expression such as")]
    [InlineData("Jobs:job:Schedule=0s", "Jobs:job:Schedule is '0s'; allowed: a cron expression such as")]
    [InlineData("Jobs:job:TimeZone=Mars/Base", "Jobs:job:TimeZone is 'Mars/Base'; allowed: an IANA time zone ID")]
    [InlineData("Jobs:job:Enabled=off", "Jobs:job:Enabled is 'off'; allowed: true or false")]
    [InlineData("Jobs:once:Schedule=1m", "Jobs:once:Schedule is '1m'; allowed: no value, because")]
    [InlineData("Jobs:migrations:Enabled=false", "To keep a node from migrating, set Standby")]
    public void An_invalid_job_setting_fails_the_start_of_the_host(string setting, string expected) => Run(async () =>
    {
        await using var replica = ConfiguredReplica.Create(
            election => election
                .AddJob("job", Nightly, () => { })
                .AddJob("once", JobSchedule.Once("1"), () => { })
                .AddStep(() => { }),
            setting);

        var error = await Assert.ThrowsAsync<OptionsValidationException>(replica.StartAsync);

        Assert.Contains(expected, Assert.Single(error.Failures), StringComparison.Ordinal);
    });

    [Fact]
    public void A_reloaded_schedule_takes_effect_and_an_invalid_one_keeps_the_previous() => Run(async () =>
    {
        await using var replica = await Create(JobSchedule.Manual).LeadAsync();

        replica.Reload("Jobs:job:Schedule=5s");
        replica.Reload("Jobs:job:Schedule=soon");

        await _journal.UntilAsync("ran", times: 2);
        await replica.UntilLoggedAsync("reloaded the changed settings of job 'job'");
        await replica.UntilLoggedAsync("remain in effect: election 'shop': AspireElection:Jobs:job");
    });

    [Fact]
    public void A_disabled_job_never_runs_until_a_reload_enables_it() => Run(async () =>
    {
        await using var replica =
            await Create(JobSchedule.Every(TimeSpan.FromSeconds(5)), "Jobs:job:Enabled=false").LeadAsync();
        await Poll.UntilAsync(
            async () => (await replica.StateAsync("job"))?.Status == LeaderJobStatus.Disabled, "disabled");

        Assert.False(replica.Node.TryRunJob("job"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => replica.Node.RunJobAsync("job"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => replica.WaitForAsync("job"));
        await World.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.Empty(_journal.Lines);

        replica.Reload("Jobs:job:Enabled=true");
        await _journal.UntilAsync("ran");
        await Poll.UntilAsync(
            async () => (await replica.StateAsync("job"))?.Status != LeaderJobStatus.Disabled, "enabled");
    });

    [Fact]
    public void A_disabled_run_once_job_does_not_hold_back_later_ones() => Run(async () =>
    {
        await using var replica = await ConfiguredReplica.Create(
            election => election
                .AddJob("first", JobSchedule.Once("1"), () => _journal.Write("first"))
                .AddJob("second", JobSchedule.Once("1"), () => _journal.Write("second")),
            "Jobs:first:Enabled=false").LeadAsync();

        await _journal.UntilAsync("second");

        Assert.Equal(["second"], _journal.Lines);
    });

    private Replica Create(JobSchedule schedule, params string[] settings) =>
        ConfiguredReplica.Create(election => election.AddJob("job", schedule, () => _journal.Write("ran")), settings);
}
