using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>A problem that only one node can see. It applies for as long as that incarnation is alive.</summary>
internal sealed record ProblemReport(string NodeId, string Incarnation, string Job, string Text)
{
    /// <summary>When the job became overdue, or null for another problem.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? OverdueSince { get; init; }

    public bool IsFrom(CandidateId node) => (NodeId, Incarnation) == (node.NodeId, node.Incarnation);
}

/// <summary>
/// Stores this node's problems with the job commands, which any node can write. A healthy node writes nothing.
/// </summary>
internal sealed class ProblemReporter(ElectionContext context, JobCommandStore store)
{
    private const string Key = "problems";
    private const int MaxTextLength = 400;

    /// <summary>Every poll of the commands also reads the reports, so there are few.</summary>
    private const int MaxReports = 12;

    /// <summary>Updates the figures in the texts, and restores reports that the store has lost.</summary>
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(1);

    // Null after a write whose outcome is unknown.
    private List<(string Job, ProblemReason Reason)>? _stored = [];
    private long _refreshAt;

    private CandidateId Self => context.Node.Id;

    private bool IsRefreshDue => _stored is { Count: > 0 } && context.Clock.GetTimestamp() >= _refreshAt;

    public static IEnumerable<ProblemReport> Read(JobCommands commands) =>
        (UntrustedJson.Parse(commands.Find(Key) ?? "[]", ProblemsJson.Default.ProblemReportArray) ?? [])
        .Where(report => report is { Text: not null } && UntrustedText.IsName(report.Job))
        .Take(MaxReports)
        .Select(report => report with
        {
            Text = UntrustedText.Line(report.Text, MaxTextLength),
            OverdueSince = JobState.NullIfImplausible(report.OverdueSince),
        });

    public async Task ReportAsync(List<JobStanding> standings, CancellationToken stopping)
    {
        var problems = standings
            .SelectMany(job => job.Problems.Where(p => !p.IsInStore), (job, problem) => (job.Job, Problem: problem))
            .ToList();
        var kinds = problems.ConvertAll(each => (each.Job, each.Problem.Reason));
        var isUnchanged = _stored?.SequenceEqual(kinds) == true;
        if (isUnchanged && !IsRefreshDue)
            return;

        var own = problems.Take(MaxReports / 2).Select(each => CreateReport(each.Job, each.Problem)).ToList();
        _stored = null;
        await store.WriteAsync((_, commands) => [(Key, Merge(own, commands))], stopping);
        _stored = kinds;
        _refreshAt = context.Clock.After(RefreshInterval);
    }

    private ProblemReport CreateReport(string job, WorkProblem problem) =>
        new(Self.NodeId, Self.Incarnation, job, UntrustedText.Line(problem.SteadyText, MaxTextLength))
        {
            OverdueSince = context.Clock.GetUtcNow() - problem.Overdue,
        };

    /// <summary>The newest reports come first, so those of nodes that have ended are the ones to drop out.</summary>
    private string Merge(IEnumerable<ProblemReport> own, JobCommands commands) => JsonSerializer.Serialize(
        [.. own.Concat(Read(commands).Where(report => !report.IsFrom(Self))).Take(MaxReports)],
        ProblemsJson.Default.ProblemReportArray);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ProblemReport[]))]
internal sealed partial class ProblemsJson : JsonSerializerContext;
