using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Timing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>Reads and validates the <c>Jobs:{job}</c> sections of an election.</summary>
internal static class JobConfiguration
{
    public const string Enabled = "Enabled";
    public const string Schedule = "Schedule";
    public const string TimeZone = "TimeZone";
    public const string GracePeriod = "GracePeriod";
    public const string StartWithin = "StartWithin";
    public const string MatchBothDays = "MatchBothDays";

    public static IReadOnlyList<string> Keys { get; } =
        [Enabled, Schedule, TimeZone, MatchBothDays, StartWithin, GracePeriod];

    /// <summary>Returns the configuration of each job by name.</summary>
    /// <param name="configuration">The host's configuration.</param>
    /// <param name="node">The candidate.</param>
    /// <param name="jobs">The jobs and services of the election.</param>
    /// <param name="elections">The names of the host's elections.</param>
    /// <exception cref="OptionsValidationException">One or more values are invalid.</exception>
    public static Dictionary<string, JobOverride> Read(
        IConfiguration? configuration,
        Candidate node,
        IReadOnlyList<WorkDefinition> jobs,
        IEnumerable<string> elections)
    {
        List<ElectionOptionsProblem> problems = [];
        var election = node.Election;
        var sections = ElectionSections.Of(configuration, election, elections);
        var names = jobs.Select(job => job.Name);
        var isTest = StoreCapabilities.Of(node.Store).IsLedByTest;
        var overrides = jobs.ToDictionary(
            job => job.Name, job => Read(sections.OfJob(job.Name, names), job, isTest, problems));
        return problems.Count == 0
            ? overrides
            : throw new OptionsValidationException(
                election, typeof(ElectionOptions), problems.Select(problem => problem.Describe(election)));
    }

    private static JobOverride Read(
        ElectionSections sections, WorkDefinition job, bool isTest, List<ElectionOptionsProblem> problems)
    {
        var (enabled, schedule, zone) = (sections.Find(Enabled), sections.Find(Schedule), sections.Find(TimeZone));
        var isEnabled = true;
        if (enabled is not null && !bool.TryParse(enabled.Text, out isEnabled))
            problems.Add(enabled.Problem(ConfiguredValue.AllowedBooleans));
        else if (!isEnabled && !isTest && job is JobDefinition { Job: MigrationJob })
            problems.Add(
                enabled!.Problem($"true. To keep a node from migrating, set {nameof(ElectionOptions.Standby)}"));
        if ((schedule ?? zone) is { } timing && job.Schedule is not { Version: null })
        {
            problems.Add(timing.Problem("no value, because a service or a run-once job has no schedule to change"));
            return JobOverride.None;
        }

        var matchBothDays = ReadFlag(sections.Find(MatchBothDays), problems);
        if (job is JobDefinition { OwnSchedule: var own })
            CheckSchedule(job.Name, own, schedule, matchBothDays, problems);
        if (zone is not null && ErrorOf(new(false, "0 0 * * *", zone.Text), JobSchedule.Manual) is { } unknown)
            problems.Add(zone.Problem($"an IANA time zone ID such as Europe/Berlin. {unknown}"));
        var grace = sections.Find(GracePeriod);
        var gracePeriod = grace is null ? null : DurationText.ParseUpTo(grace.Text, JobOverride.MaxInterval);
        if (grace is not null && job.Schedule is null)
            problems.Add(grace.Problem("no value, because a service is never overdue"));
        else if (grace is not null && gracePeriod is null or { Ticks: < 0 })
            problems.Add(grace.Problem("a duration up to 366 days such as 90s, 15m or 02:00:00"));
        return new JobOverride(!isEnabled, schedule?.Text, zone?.Text)
        {
            GracePeriod = gracePeriod,
            MatchBothDays = matchBothDays,
            StartWithin = ReadWindow(sections.Find(StartWithin), job, hasSchedule: schedule is not null, problems),
        };
    }

    private static bool? ReadFlag(ConfiguredValue? value, List<ElectionOptionsProblem> problems)
    {
        if (value is null)
            return null;
        if (!bool.TryParse(value.Text, out var flag))
            problems.Add(value.Problem(ConfiguredValue.AllowedBooleans));
        return flag;
    }

    /// <summary>Also checks the schedule of the job's code, because a setting can allow its day fields.</summary>
    private static void CheckSchedule(
        string job, JobSchedule own, ConfiguredValue? value, bool? matchBothDays, List<ElectionOptionsProblem> problems)
    {
        if (ErrorOf(new(false, value?.Text, "UTC") { MatchBothDays = matchBothDays }, own) is not { } invalid)
            return;

        problems.Add(value?.Problem($"{JobOverride.AllowedSchedules}. {invalid}") ??
            new($"the schedule of job '{job}'", $"'{own.Expression}'", $"an unambiguous cron expression. {invalid}"));
    }

    /// <summary>A configured schedule may replace a cron expression for a while, so it keeps a window valid.</summary>
    private static TimeSpan? ReadWindow(
        ConfiguredValue? value, WorkDefinition job, bool hasSchedule, List<ElectionOptionsProblem> problems)
    {
        if (value is null)
            return null;
        var window = DurationText.ParseUpTo(value.Text, JobOverride.MaxInterval);
        if (window is null or { Ticks: <= 0 })
            problems.Add(value.Problem("a positive duration up to 366 days such as 90s, 15m or 02:00:00"));
        else if (!hasSchedule && job is not JobDefinition { OwnSchedule.Expression: not null })
            problems.Add(value.Problem("no value, because it applies only to a cron schedule"));
        return window;
    }

    private static string? ErrorOf(JobOverride candidate, JobSchedule own)
    {
        try
        {
            candidate.ApplyTo(own);
            return null;
        }
        catch (ArgumentException invalid)
        {
            return invalid.Message.Replace($" (Parameter '{invalid.ParamName}')", null, StringComparison.Ordinal)
                .ReplaceLineEndings(" ");
        }
    }
}
