using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Monitoring;

/// <summary>The table of facts and the problems that follow from them.</summary>
public sealed class WorkHealthTests
{
    private static readonly DateTimeOffset Due = new(2026, 3, 3, 2, 0, 0, TimeSpan.Zero);
    private static readonly Outcomes FailedOnce = new() { IsDown = true, Failures = 1, Error = "No route." };
    private static readonly Outcomes FailedThrice = new() { Failures = 3, Error = "No route." };

    private static readonly Outcomes Flapping =
        new() { EarlyFailures = [Seconds(10), Seconds(15), Seconds(10)], Error = "No route." };

    private static readonly Dictionary<string, (WorkFacts Facts, string Reasons, string Text)> Table = new()
    {
        ["a job without facts"] = (Job(new()), "", ""),
        ["a job that failed once"] = (Job(new() { Outcomes = FailedOnce }), "", ""),
        ["a job that keeps failing"] = (Job(new() { Outcomes = FailedThrice }), "Failed", "failed: No route."),
        ["a job without retries"] = (Job(new() { Outcomes = FailedOnce with { IsExhausted = true } }), "Failed", ""),
        ["a job with a grace period"] = (Job(new() { Outcomes = FailedThrice with { AreTolerated = true } }), "", ""),
        ["a job that crashes"] = (Job(new() { Outcomes = new() { Crashes = 3 } }), "Failed", "several nodes"),
        ["a manual job"] = (Job(new() { Outcomes = FailedThrice }) with { Kind = WorkKind.ManualJob }, "Failing", ""),
        ["a paused job"] = (Job(Late(20) with { Outcomes = FailedThrice }) with { IsSuspended = true }, "", ""),
        ["a job within its grace period"] = (Job(Late(15)), "", ""),
        ["a late job"] = (Job(Late(16)), "Overdue", "overdue by 60 s"),
        ["a late job that failed once"] = (Job(Late(16) with { Outcomes = FailedOnce }), "Overdue", "No route."),
        ["a job in a rollout"] = (Job(Late(20)) with { Missing = new(Seconds(900), "") }, "", ""),
        ["a job that runs nowhere"] = (Job(new()) with { Missing = new(Seconds(901), "") }, "Missing Overdue", ""),
        ["a job that is stopping"] = (Job(new() { Signals = new(Seconds(5), Seconds(5), Seconds(30)) }), "", ""),
        ["a job past its time limit"] = (Job(new() { Signals = new(Seconds(6), null, null) }), "Hung", "time limit"),
        ["a job past the drain limit"] = (Job(new() { Signals = new(null, Seconds(6), null) }), "Hung", "drain limit"),
        ["a job that ignores a cancel"] = (Job(new() { Signals = new(null, null, Seconds(31)) }), "Hung", "canceled"),
        ["a service that starts"] = (Service(Waiting(60)), "", ""),
        ["a service that waits"] = (Service(Waiting(61)), "Blocked", "more than a minute"),
        ["a service that waits for a cause"] = (Service(Waiting(61, "x runs")), "Blocked", "because x runs"),
        ["a service in a rollout"] = (Service(Waiting(61)) with { Missing = new(Seconds(61), "") }, "", ""),
        ["a paused service"] = (Service(Waiting(61)) with { IsSuspended = true }, "", ""),
        ["a paused service that does not stop"] =
            (Service(new() { Signals = new(null, Seconds(6), null) }) with { IsSuspended = true }, "Hung", "service"),
        ["a service that is down"] = (Service(Waiting(61) with { Outcomes = FailedOnce }), "Failing", "No route."),
        ["a service that flaps"] =
            (Service(new() { Outcomes = Flapping with { Uptime = Seconds(34) } }), "Failing", "repeatedly: No route."),
        ["a recovered service"] = (Service(new() { Outcomes = Flapping with { Uptime = Seconds(35) } }), "", ""),
        ["migrations"] = (Job(new() { Outcomes = FailedOnce }) with { Kind = WorkKind.Migrations }, "Failing", ""),
        ["a partition that failed once"] =
            (Job(new() { Key = "a", Outcomes = FailedOnce }) with { Placement = new() }, "Failed", "for 'a'"),
        ["partitions without room"] = (Placed(new() { PlanProblems = ["No room."] }), "Unowned", "No room."),
        ["a failing key source"] = (Placed(new() { PlanProblems = ["No keys."], HasKeyError = true }), "Failing", ""),
        ["a node that cannot acquire"] = (Placed(new() { AcquireError = "denied" }), "Blocked", "denied"),
    };

    public static TheoryData<string> Rows => new(Table.Keys);

    [Theory]
    [MemberData(nameof(Rows))]
    public void The_facts_alone_determine_the_problems(string row)
    {
        var (facts, reasons, text) = Table[row];

        var problems = WorkHealth.Assess(facts).Problems;

        Assert.Equal(reasons, string.Join(' ', problems.Select(problem => problem.Reason)));
        Assert.Contains(text, string.Concat(problems.Select(problem => problem.Text)), StringComparison.Ordinal);
    }

    private static TimeSpan Seconds(int seconds) => TimeSpan.FromSeconds(seconds);

    private static WorkFacts Job(LeaseFacts lease) => new("work", WorkKind.ScheduledJob, [lease]);

    private static WorkFacts Service(LeaseFacts lease) => new("work", WorkKind.Service, [lease]);

    private static WorkFacts Placed(PlacementFacts placement) => Service(new()) with { Placement = placement };

    private static LeaseFacts Waiting(int seconds, string? cause = null) =>
        new() { Waiting = new(Seconds(seconds), cause) };

    private static LeaseFacts Late(int minutes) =>
        new() { Expectation = new(new(Due, TimeSpan.FromMinutes(15)), Due.AddMinutes(minutes), Term: 1) };
}
