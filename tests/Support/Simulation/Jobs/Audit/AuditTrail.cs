using System.Globalization;
using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.Tests.Jobs.Audit;

/// <summary>Records what a test has done to one cron job, and what the application's callbacks have seen.</summary>
/// <param name="job">The name of the job.</param>
/// <param name="isPartitioned">Whether the job has a key source.</param>
/// <param name="settlingTime">The time without a disruption after which a change has reached every key.</param>
/// <param name="clock">The wall clock, on which all processes agree.</param>
internal sealed class AuditTrail(string job, bool isPartitioned, TimeSpan settlingTime, Func<DateTimeOffset> clock)
{
    /// <summary>The only key of a job that is not partitioned.</summary>
    public const string LeaderKey = "leader";

    private const int MaxLines = 250;

    private readonly List<(DateTimeOffset At, string? Key, DateTimeOffset? Occurrence, string Text)> _events = [];
    private DateTimeOffset _lastCall = Period.Always;

    public string Job => job;

    public bool IsPartitioned => isPartitioned;

    public TimeSpan SettlingTime => settlingTime;

    public DateTimeOffset Now => clock();

    /// <summary>Whether the job's <see cref="JobRetry"/> has no limit.</summary>
    public bool HasUnlimitedRetries { get; init; } = true;

    /// <summary>The builds, each from the start of its first process.</summary>
    public List<Period<JobBuild>> Builds { get; } = [];

    /// <summary>The times at which the key source has returned to a node that could reach the store.</summary>
    public List<DateTimeOffset> Calls { get; } = [];

    /// <summary>What the source has returned for a key, or null, from the first such call until the last.</summary>
    public SortedDictionary<string, List<Period<PartitionKey?>>> Keys { get; } = isPartitioned
        ? new(StringComparer.Ordinal)
        : new(StringComparer.Ordinal) { [LeaderKey] = [new(new(LeaderKey), Period.Always, Period.Never)] };

    /// <summary>The times in which the test kept the job from applying changes, as with an outage.</summary>
    public List<Period> Disruptions { get; } = [];

    public List<Period> Pauses { get; } = [];

    public List<OperatorCommand> Commands { get; } = [];

    public List<Attempt> Attempts { get; } = [];

    public List<(DateTimeOffset At, FailedRun Run)> Reports { get; } = [];

    public static string Format(DateTimeOffset? time) =>
        time?.ToString(time.Value.Offset == TimeSpan.Zero ? "MM-dd HH:mm:ss" : "MM-dd HH:mm:sszzz", Invariant) ?? "-";

    private static CultureInfo Invariant => CultureInfo.InvariantCulture;

    public void Note(string text, string? key = null, DateTimeOffset? occurrence = null) =>
        _events.Add((Now, key, occurrence, text));

    public void OnProcessStarting(JobBuild build)
    {
        if (Builds.Count > 0 && Builds[^1].Value == build)
            return;

        if (Builds.Count > 0)
            Builds[^1] = Builds[^1] with { Until = Now };
        Builds.Add(new(build, Now, Period.Never));
        Note($"DEPLOYED {build}");
    }

    public void OnKeysReturned(IReadOnlyList<PartitionKey> keys, bool reachesStore = true)
    {
        foreach (var key in keys)
            Keys.TryAdd(key.Key, [new(null, Period.Always, _lastCall)]);

        _lastCall = Now;
        if (reachesStore)
            Calls.Add(Now);

        foreach (var (name, periods) in Keys)
        {
            var key = keys.FirstOrDefault(key => key.Key == name);
            if (periods[^1].Value == key)
            {
                periods[^1] = periods[^1] with { Until = Now };
                continue;
            }

            Note($"SOURCE {Describe(key)} (previous call: {Format(periods[^1].Until)})", name);
            periods.Add(new(key, Now, Now));
        }
    }

    public void SetDisrupted(bool isDisrupted) => Switch(Disruptions, isDisrupted);

    public void SetPaused(bool isPaused) => Switch(Pauses, isPaused);

    public void OnCommand(CommandKind kind, string? key = null, DateTimeOffset? occurrence = null)
    {
        Commands.Add(new(kind, Now, key, occurrence));
        Note($"OPERATOR {kind} {(occurrence is null ? "all" : Format(occurrence))}", key);
    }

    public Attempt OnAttemptStarted(JobContext context)
    {
        var isExtra = context.ScheduledTime != context.Occurrence;
        Attempts.Add(new(context.Partition?.Key ?? LeaderKey, context.Occurrence, isExtra, Now));
        return Attempts[^1];
    }

    public void OnAttemptEnded(Attempt attempt, AttemptOutcome outcome)
    {
        attempt.Outcome = outcome;
        attempt.End = Now;
        var kind = attempt.IsExtra ? "extra run" : "run";
        Note($"  {kind} {Format(attempt.Occurrence)} {outcome}", attempt.Key, attempt.Occurrence);
    }

    public void OnJobFailed(FailedRun run)
    {
        Reports.Add((Now, run));
        var text = $"  OnJobFailed {Format(run.ScheduledTime)}, {run.MissedCount} missed: {run.Error}";
        Note(text, run.Key, run.MissedCount == 0 ? run.ScheduledTime : null);
    }

    /// <summary>Returns when a change has certainly taken effect, which can be in the future.</summary>
    /// <param name="time">The time of the change.</param>
    /// <param name="obstacles">The periods in which the change may not take effect, ordered by their start.</param>
    public DateTimeOffset SettledAfter(DateTimeOffset time, IReadOnlyList<Period> obstacles)
    {
        foreach (var obstacle in obstacles)
        {
            if (obstacle.From < time + settlingTime && obstacle.Until >= time)
                time = obstacle.Until;
        }

        return time + settlingTime;
    }

    public bool IsUndisturbed(DateTimeOffset first, DateTimeOffset last) =>
        !Disruptions.Exists(disruption => disruption.From <= last && disruption.Until >= first);

    /// <summary>Lists the events of a key and of the whole job, with only the runs near an occurrence.</summary>
    public IEnumerable<string> ListEvents(string key, DateTimeOffset occurrence)
    {
        var events = _events.FindAll(entry => (entry.Key ?? key) == key);
        var nearest = events.Select(entry => entry.Occurrence).OfType<DateTimeOffset>().Distinct()
            .OrderBy(time => (time - occurrence).Duration()).Take(6).ToHashSet();
        events.RemoveAll(entry => entry.Occurrence is { } time && !nearest.Contains(time));
        // Of a run that fails for hours, only the first and the last failure are shown.
        var repeats = events.Index().Where(entry => entry.Item.Occurrence is not null).GroupBy(entry => entry.Item.Text)
            .SelectMany(same => same.Skip(1).SkipLast(1)).Select(entry => entry.Index).ToHashSet();
        return events.Where((_, index) => !repeats.Contains(index))
            .Select(entry => $"{Format(entry.At)} {entry.Text}").TakeLast(MaxLines);
    }

    private static string Describe(PartitionKey? key) => key is null
        ? "omits the key"
        : $"returns Begins {Format(key.Begins)}, Ends {Format(key.Ends)}" +
            $"{(key.TimeZone is null ? "" : $", {key.TimeZone}")}{(key.IsPaused ? ", paused" : "")}";

    private void Switch(List<Period> periods, bool isOn)
    {
        var wasOn = periods.Count > 0 && periods[^1].Until == Period.Never;
        if (isOn && !wasOn)
            periods.Add(new(Now, Period.Never));
        else if (wasOn && !isOn)
            periods[^1] = periods[^1] with { Until = Now };
    }
}
