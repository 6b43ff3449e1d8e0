using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests stored records that no fixture has, because only a rollback or a crash has left them.</summary>
public sealed class RecordUpgradeTests
{
    private static readonly DateTimeOffset Due = new(2026, 3, 3, 2, 0, 0, TimeSpan.Zero);

    private static readonly JobState Nightly = new() { Job = "report", Schedule = "0 2 * * * UTC", State = "waiting" };

    private static readonly (string Suffix, string Value)[] SeparateKeys =
    [
        ("/key-request", "11"), ("/backfill", "12"), ("/dismissal", "13"),
        ("/canceled", """[{"version":"v1","request":0}]"""),
    ];

    [Fact]
    public void Served_commands_that_the_plan_lacks_are_read_from_their_separate_keys()
    {
        var record = Read(Nightly with { Plan = new() { IsFailing = false } }, [], SeparateKeys);

        Assert.Equal((11, 12, 13), (record.KeyRequest, record.ServedBackfill, record.ServedDismissal));
        Assert.Equal([new("v1", 0)], record.CanceledVersions!);
    }

    [Fact]
    public void A_plan_that_is_later_than_the_separate_keys_overrides_them()
    {
        var plan = new SavedPlan { KeyRequest = 21, ServedBackfill = 22, ServedDismissal = 23, CanceledVersions = [] };

        var record = Read(Nightly with { Plan = plan }, [], SeparateKeys);

        Assert.Equal((21, 22, 23), (record.KeyRequest, record.ServedBackfill, record.ServedDismissal));
        Assert.Empty(record.CanceledVersions!);
    }

    [Fact]
    public void A_failed_job_without_a_plan_is_due_since_its_first_failure()
    {
        var state = Nightly with { State = "failed", LastRun = Due.AddHours(1), NextRun = Due.AddHours(2) };

        var record = Read(state, [Run(Due.AddDays(-1), "done"), Run(Due, "failed"), Run(Due.AddHours(1), "failed")]);

        var deadline = record.ForDisplay("report")!.View.Deadline!;
        Assert.Equal(TimeSpan.FromMinutes(45), deadline.GetOverdue(Due.AddHours(1), 1));
    }

    [Fact]
    public void A_failed_run_without_a_scheduled_time_is_listed_under_the_occurrence_before_its_start()
    {
        var failed = Run(Due.AddDays(-1).AddMinutes(5), "failed");

        var record = Read(Nightly with { LastRun = Due }, [failed, Run(Due, "done")]);

        Assert.Equal([new(Due.AddDays(-1), "failed", 1)], record.Unfinished.ListTimes());
    }

    [Fact]
    public void A_run_without_a_scheduled_time_does_not_list_an_occurrence_that_is_still_due()
    {
        var state = Nightly with { Plan = new() { Scheduled = Due, IsFailing = false } };

        var record = Read(state, [Run(Due.AddMinutes(5), "canceled")]);

        Assert.Empty(record.Unfinished.ListTimes());
    }

    [Fact]
    public void A_run_that_a_crash_has_left_without_a_plan_can_be_canceled()
    {
        var record = Read(Nightly with { State = "running", LastRun = Due, NextRun = Due.AddDays(1) }, []);

        var runs = ObservedJob.FindCancelable([new(record, default)], Due.AddHours(1));

        Assert.Equal([RunIds.OfDueTime(Due)], runs);
    }

    private static PastRun Run(DateTimeOffset started, string outcome) =>
        new() { Started = started, Node = "a", Term = 1, Outcome = outcome };

    private static JobRecord Read(JobState state, PastRun[] runs, params (string Suffix, string Value)[] others)
    {
        (string Suffix, string Value)[] entries = [("", state.ToJson()), ("/runs", PastRun.ToJson(runs)), .. others];
        var ledger = entries.ToDictionary(entry => $"jobs/report{entry.Suffix}", entry => entry.Value);
        return RecordReader.Read(ledger, "report");
    }
}
