using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>The job that a search examines.</summary>
/// <param name="Schedule">The schedule of the first build.</param>
/// <param name="Other">The schedule or version of a second build, or null.</param>
/// <param name="Policy">The retry policy.</param>
internal sealed record Scenario(JobSchedule Schedule, JobSchedule? Other, JobRetry Policy)
{
    public static readonly TimeSpan ShortTime = TimeSpan.FromMinutes(5);

    /// <summary>A retry is due after a short time, and a start window ends after two.</summary>
    private static readonly JobRetry Retries =
        new() { InitialDelay = TimeSpan.FromMinutes(4), MaxDelay = TimeSpan.FromMinutes(4) };
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(7);

    public static IReadOnlyList<string> Kinds { get; } =
        ["hourly", "hourly with a window", "frequent", "periodic", "manual", "once", "every occurrence"];

    public bool Repeats => Policy.MaxRetries != 0;

    /// <summary>All states of a search have the same scenario.</summary>
    public bool Equals(Scenario? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => 0;

    public static Scenario Create(string kind, bool hasRetries)
    {
        var policy = hasRetries ? Retries : JobRetry.Never;
        var hourly = JobSchedule.Cron("0 * * * *");
        return kind switch
        {
            "hourly" => new(hourly, JobSchedule.Cron("58 * * * *"), policy),
            "hourly with a window" => new(hourly.StartWithin(Window), null, policy),
            "frequent" => new(JobSchedule.Cron("*/30 * * * *"), null, policy),
            "every occurrence" => new(hourly.RunEveryOccurrence(), null, policy),
            "periodic" => new(JobSchedule.Every(TimeSpan.FromHours(1)), null, policy),
            "manual" => new(JobSchedule.Manual, null, policy),
            _ => new(JobSchedule.Once("v1"), JobSchedule.Once("v2"), policy),
        };
    }
}
