using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>The details of the latest unfinished occurrences in a job's <see cref="Backlog"/>.</summary>
/// <param name="Term">The last term that changed the list, or 0 if it has never been written.</param>
/// <param name="Runs">One entry for each time, oldest first.</param>
internal sealed record UnfinishedList(long Term, IReadOnlyList<PastRun> Runs)
{
    public const string KeySuffix = "/unfinished";

    private const int MaxEntryBytes = 300;
    private const int MaxNodeLength = 32;

    public static UnfinishedList None { get; } = new(0, []);

    /// <summary>Only earlier releases set this. It applies if the plan has no backlog and no later retry.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ServedRetry { get; init; }

    public IReadOnlyList<UnfinishedRun> ListTimes() => [.. Runs.Select(UnfinishedRun.Of)];

    /// <summary>Returns the list for the given times, with the details that are known about each.</summary>
    /// <param name="times">The occurrences to list.</param>
    /// <param name="history">The job's recent runs.</param>
    /// <param name="origin">The current time, node and term, for an occurrence without any details.</param>
    public UnfinishedList With(IReadOnlyList<UnfinishedRun> times, IReadOnlyList<PastRun> history, PastRun origin)
    {
        if (times.SequenceEqual(Runs.Select(UnfinishedRun.Of)))
            return this;

        return this with { Term = Math.Max(Term, origin.Term), Runs = [.. times.Select(Describe)] };

        PastRun Describe(UnfinishedRun run)
        {
            var listed = Runs.FirstOrDefault(entry => entry.ScheduledTime == run.Time);
            if (listed is not null && UnfinishedRun.Of(listed) == run)
                return listed;

            // A run that was canceled or missed after a failure still shows that failure's error.
            var recorded = history.Where(entry => entry.ScheduledTime == run.Time).Prepend(listed).ToList();
            var details = recorded.LastOrDefault(entry => entry?.Error is not null) ?? recorded[^1] ?? origin;
            return Shorten(details with { ScheduledTime = run.Time, Outcome = run.Outcome, Attempts = run.Attempts });
        }
    }

    /// <summary>Returns an empty list if the stored one is missing or corrupt.</summary>
    public static UnfinishedList FromJson(string? json)
    {
        var list = json is null ? null : UntrustedJson.Parse(json, RunRecordsJson.Default.UnfinishedList);
        if (list?.Runs is null)
            return None;

        var runs = PastRun.Sanitize(list.Runs).Where(run => run.ScheduledTime is not null);
        return new(Math.Max(list.Term, 1), [.. runs.DistinctBy(run => run.ScheduledTime)])
        {
            ServedRetry = list.ServedRetry < JobCommands.MaxOrder ? list.ServedRetry : 0,
        };
    }

    public string ToJson() => JsonSerializer.Serialize(this, RunRecordsJson.Default.UnfinishedList);

    /// <summary>Keeps the essentials of an entry, and as much of its error as fits.</summary>
    private static PastRun Shorten(PastRun run)
    {
        var entry = new PastRun
        {
            ScheduledTime = run.ScheduledTime,
            Outcome = run.Outcome,
            Attempts = run.Attempts,
            Started = run.Started,
            Node = ErrorText.Truncate(run.Node, MaxNodeLength)!,
            Term = run.Term,
            TraceId = run.TraceId,
            Site = run.Site,
            Error = run.Error,
        };
        for (var excess = SizeOf(entry) - MaxEntryBytes; excess > 0; excess = SizeOf(entry) - MaxEntryBytes)
        {
            if (entry.Error is not { } error)
                return entry with { TraceId = null };

            // An escaped character takes up to six bytes.
            var length = error.Length - (excess / 6) - 1;
            entry = entry with { Error = length > 2 ? ErrorText.Truncate(error, length) : null };
        }

        return entry;
    }

    /// <summary>The JSON is ASCII, and has a comma after each entry.</summary>
    private static int SizeOf(PastRun entry) =>
        JsonSerializer.Serialize(entry, RunRecordsJson.Default.PastRun).Length + 1;
}
