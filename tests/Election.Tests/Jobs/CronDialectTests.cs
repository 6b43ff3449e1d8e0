using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests cron expressions that mean something else in another scheduler.</summary>
public sealed class CronDialectTests : SimulatedHostTests
{
    private const string Friday13 = "0 8 13 * FRI";

    [Theory]
    [InlineData("0 2 * * ? *", "0 2 * * ?")]
    [InlineData("0 2 * * ? 2030", "0 2 * * ?")]
    [InlineData("0 8 ? * 2 *", "0 8 ? * MON")]
    [InlineData("0 18 ? * MON-FRI *", "0 18 ? * MON-FRI")]
    [InlineData("0 8 ? * 2", "0 8 ? * MON")]
    [InlineData("0 0 8 ? * 2-6", "0 0 8 ? * MON-FRI")]
    [InlineData("0 0 8 ? * 1,7", "0 0 8 ? * SUN,SAT")]
    [InlineData("0 0 8 ? * 2/2", "0 0 8 ? * MON-SAT/2")]
    [InlineData("0 0 8 ? * 6#3", "0 0 8 ? * FRI#3")]
    [InlineData("0 0 8 ? * 6L", "0 0 8 ? * FRIL")]
    [InlineData("0 0 8 ? * 2 *", "0 0 8 ? * MON")]
    [InlineData("0 0 8 * * 2 *", "0 0 8 * * MON")]
    public void An_expression_of_AWS_or_Quartz_is_refused_with_a_replacement_that_is_accepted(
        string expression, string replacement)
    {
        var error = Assert.Throws<ArgumentException>(() => JobSchedule.Cron(expression));

        Assert.Contains($"'{expression}' is refused", error.Message, StringComparison.Ordinal);
        Assert.Contains($"Write '{replacement}'", error.Message, StringComparison.Ordinal);
        Assert.Equal(replacement, JobSchedule.Cron(replacement).Expression);
    }

    [Theory]
    [InlineData("0 0 12 * * ? *", "0 0 12 * * ?")]
    [InlineData("0 15 10 ? * MON-FRI  * ", "0 15 10 ? * MON-FRI")]
    public void A_year_of_Quartz_that_matches_every_year_is_dropped(string expression, string expected)
    {
        Assert.Equal(expected, JobSchedule.Cron(expression).Expression);
        AssertStarts(JobSchedule.Manual, $"Jobs:job:Schedule={expression}");
    }

    [Theory]
    [InlineData("0 0 30 2 *")]
    [InlineData("0 0 0 31 4,6 ?")]
    public void A_date_that_never_occurs_is_refused(string expression) => Assert.Contains(
        "JobSchedule.Manual",
        Assert.Throws<ArgumentException>(() => JobSchedule.Cron(expression)).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("0 2 * * ?")]
    [InlineData("0 2 * * * *")]
    [InlineData("0 0 2 ? * *")]
    [InlineData("0 0 2 1 * ?")]
    [InlineData("0 0 8 ? * MON#2")]
    [InlineData("0 0 8 ? * 0-4")]
    [InlineData("0 0 8 ? * 1-7")]
    [InlineData("0 0 8 ? * */2")]
    [InlineData("0 8 * * 1-5")]
    [InlineData("0 8 */1 * MON")]
    [InlineData("0 0 29 2 *")]
    [InlineData("@weekly")]
    public void An_expression_with_one_meaning_is_accepted(string expression) =>
        AssertStarts(JobSchedule.Cron(expression));

    [Theory]
    [InlineData(Friday13, "with '0 8 13 * *' and '0 8 * * FRI'")]
    [InlineData("0 8 1-7 * MON", "write '0 8 * * MON#1'")]
    [InlineData("0 0 8 15-21 * 5", "write '0 0 8 * * 5#3'")]
    public void Two_restricted_day_fields_fail_the_start(string expression, string advice) =>
        AssertFails(JobSchedule.Cron(expression), [], $"job 'job' is '{expression}'", advice, "MatchBothDays()");

    [Fact]
    public void Two_restricted_day_fields_start_if_the_schedule_or_its_settings_say_that_both_must_match()
    {
        AssertStarts(JobSchedule.Cron(Friday13).MatchBothDays());
        AssertStarts(JobSchedule.Cron(Friday13).MatchBothDays(), "Jobs:job:TimeZone=UTC");
        AssertStarts(JobSchedule.Cron(Friday13), "Jobs:job:MatchBothDays=true");
        AssertStarts(JobSchedule.Manual, $"Jobs:job:Schedule={Friday13}", "Jobs:job:MatchBothDays=true");
    }

    [Theory]
    [InlineData("Jobs:job:Schedule=0 8 1 * MON", "Jobs:job:Schedule is '0 8 1 * MON'")]
    [InlineData("Jobs:job:Schedule=0 2 * * ? *", "Write '0 2 * * ?'")]
    [InlineData("Jobs:job:Schedule=0 0 30 2 *", "'manual' in the configuration")]
    [InlineData("Jobs:job:MatchBothDays=yes", "MatchBothDays is 'yes'; allowed: true or false")]
    public void A_configured_expression_is_refused_regardless_of_the_job_code(string setting, string expected) =>
        AssertFails(JobSchedule.Cron(Friday13).MatchBothDays(), [setting], expected);

    [Theory]
    [InlineData("0 2 * * ? * UTC", "2026-01-01T00:02:00")]
    [InlineData("0 0 2 ? * 2 UTC", "2026-01-06T02:00:00")]
    [InlineData("0 8 13 * FRI UTC", "2026-02-13T08:00:00")]
    [InlineData("0 0 30 2 * UTC", null)]
    public void A_stored_schedule_keeps_the_meaning_that_it_had_for_its_build(string stored, string? next)
    {
        var schedule = JobSchedule.ParseCron(stored)!;

        Assert.Equal(stored, schedule.ToString());
        Assert.Equal(next, schedule.NextAfter(new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero))?.ToString("s"));
    }

    private static Replica Create(JobSchedule schedule, string[] settings) =>
        ConfiguredReplica.Create(election => election.AddJob("job", schedule, () => { }), settings);

    private void AssertStarts(JobSchedule schedule, params string[] settings) => Run(async () =>
    {
        await using var replica = await Create(schedule, settings).StartAsync();
    });

    private void AssertFails(JobSchedule schedule, string[] settings, params string[] parts) => Run(async () =>
    {
        await using var replica = Create(schedule, settings);

        var error = await Assert.ThrowsAsync<OptionsValidationException>(replica.StartAsync);

        Assert.All(parts, part => Assert.Contains(part, error.Message, StringComparison.Ordinal));
    });
}
