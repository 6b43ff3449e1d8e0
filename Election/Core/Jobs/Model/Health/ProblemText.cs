using AspireElection.Stores;
using static System.FormattableString;

namespace AspireElection.Jobs;

/// <summary>Words the problems that <see cref="WorkHealth"/> has found.</summary>
internal static class ProblemText
{
    private const int MaxKeys = 3;
    private const int MaxKeyLength = 64;

    public static WorkProblem Hung(WorkFacts work, List<LeaseFacts> hung, StopSignal signal)
    {
        var limit = signal switch
        {
            StopSignal.TimeLimit => "beyond its time limit",
            StopSignal.DrainLimit => "beyond the drain limit",
            _ => "after it was canceled",
        };
        var waiting = work switch
        {
            { Kind: WorkKind.Service } or { WaitingRuns: 0 } => "",
            { WaitingRuns: 1 } => ", and 1 run waits for it",
            _ => Invariant($", and {work.WaitingRuns} runs wait for it"),
        };
        return new(
            ProblemReason.Hung,
            $"{Subject(work)} hangs {limit}{KeysOf(hung)}{waiting}. It may be waiting for the network. " +
            "If it does not end, restart this node, and check that every call receives the cancellation token.");
    }

    public static WorkProblem Missing(WorkFacts work) =>
        new(ProblemReason.Missing, $"'{work.Name}' runs nowhere. {work.Missing!.Cause}");

    public static WorkProblem Blocked(WorkFacts work, List<LeaseFacts> blocked)
    {
        var wait = blocked[0].Waiting!;
        var text = wait.Cause is { } cause
            ? $"'{work.Name}' has not started{KeysOf(blocked)}, because {cause}."
            : $"{Subject(work)} has not been running{KeysOf(blocked)} for more than a minute. The leader's log and " +
              "health check have the cause.";
        return new(ProblemReason.Blocked, text, wait.IsInStore);
    }

    public static WorkProblem Failed(WorkFacts work, List<LeaseFacts> failed)
    {
        var reason = work.Kind == WorkKind.ScheduledJob ? ProblemReason.Failed : ProblemReason.Failing;
        var outcomes = failed[0].Outcomes;
        var error = ErrorOf(outcomes);
        if (work.Placement is not null)
        {
            var count = Invariant($"'{work.Name}': {failed.Count} of this node's partitions failed.");
            return new(reason, $"{count} The error{KeysOf(failed[..1])} is: {error}");
        }

        return work.Kind switch
        {
            WorkKind.Migrations => new(reason, $"The migrations failed: {error}"),
            WorkKind.Service when outcomes.IsDown => new(reason, $"{Subject(work)} is not running: {error}"),
            WorkKind.Service => new(reason, $"{Subject(work)} has failed repeatedly: {error}"),
            _ => new(reason, $"{Subject(work)} failed: {error}", IsInStore: true),
        };
    }

    public static WorkProblem Unrecorded(WorkFacts work, List<LeaseFacts> unrecorded) => new(
        ProblemReason.Failing,
        $"The state of job '{work.Name}' cannot be written{KeysOf(unrecorded)}, so another node may repeat its runs: " +
        ErrorOf(new() { Error = unrecorded[0].WriteError }));

    public static WorkProblem Overdue(WorkFacts work, List<LeaseFacts> late, TimeSpan time, bool namesError)
    {
        var details = $"{KeysOf(late)}.";
        if (namesError && late.Find(lease => lease.Outcomes.Error is not null) is { } failed)
            details += $" Its last failed attempt had the error: {ErrorOf(failed.Outcomes)}";

        var text = Invariant($"{Subject(work)} is overdue by {Math.Ceiling(time.TotalSeconds)} s{details}");
        return new(ProblemReason.Overdue, text, IsInStore: work.Placement is null)
        {
            SteadyText = $"{Subject(work)} is overdue{details}",
            Overdue = time,
        };
    }

    /// <summary>Returns null if nothing keeps the partitions from having owners.</summary>
    public static WorkProblem? Unplaced(WorkFacts work, PlacementFacts placement)
    {
        var name = $"'{work.Name}'";
        if (placement.IsStoreUnavailable)
            return new(ProblemReason.Unowned, $"{name}: The store is unavailable, so partitions stop.", true);

        if (placement.AcquireError?.TrimEnd('.') is { } error)
            return new(ProblemReason.Blocked, $"{name}: This node cannot acquire its partitions: {error}.");

        if (placement.PlanProblems.Count == 0)
            return null;

        var reason = placement.HasKeyError ? ProblemReason.Failing : ProblemReason.Unowned;
        return new(reason, $"{name}: {string.Join(' ', placement.PlanProblems)}", IsInStore: true);
    }

    public static WorkProblem Undeclared(WorkFacts work) => new(
        ProblemReason.Undeclared,
        $"{Subject(work)} has returned, so a deployed process exits whenever it is stopped. Set its option " +
        "StartsOncePerProcess to false if it leaves nothing running, and otherwise to true.");

    private static string Subject(WorkFacts work) =>
        work.Kind == WorkKind.Service ? $"The service '{work.Name}'" : $"The job '{work.Name}'";

    /// <summary>Returns a whole sentence, because another problem may follow it.</summary>
    private static string ErrorOf(Outcomes outcomes) => UntrustedText.Line(outcomes.Error) switch
    {
        null when outcomes.Crashes == 1 => "its node failed while running it.",
        null when outcomes.Crashes > 1 => "several nodes in a row failed while running it.",
        null => "its error was not recorded.",
        [.., '.' or '!' or '?'] and var sentence => sentence,
        var error => $"{error}.",
    };

    private static string KeysOf(List<LeaseFacts> leases)
    {
        if (leases[0].Key is null)
            return "";

        var keys = leases.Take(MaxKeys).Select(lease => $"'{UntrustedText.Line(lease.Key, MaxKeyLength)}'");
        var more = leases.Count > MaxKeys ? Invariant($" and {leases.Count - MaxKeys} more partitions") : "";
        return $" for {string.Join(", ", keys)}{more}";
    }
}
