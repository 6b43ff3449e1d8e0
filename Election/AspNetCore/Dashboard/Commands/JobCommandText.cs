using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.JobViews;
using AspireElection.Jobs;
using AspireElection.Stores;
using static AspireElection.Jobs.OperatorCommand;

namespace AspireElection.Dashboard.Commands;

/// <summary>Words what a job command will do, has done or cannot do, from the runs to which it has resolved.</summary>
internal sealed class JobCommandText(JobLine job, DateTimeOffset now)
{
    private const int MaxKeyLength = 64;

    public string Question(string verb, AffectedRuns runs) => verb switch
    {
        Dismiss or DismissRange => $"Dismiss {Describe(verb, runs)}?",
        Retry or RetryRange => $"Retry {Describe(verb, runs)}?",
        Pause => $"Pause {job.Name}?",
        Resume => $"Resume {job.Name}?",
        Cancel => $"Cancel the running and waiting runs of {job.Name}?",
        _ => $"Start {Describe(verb, runs)}?",
    };

    /// <summary>Returns the sentences that follow the <see cref="Question"/>.</summary>
    public string Consequence(string verb, AffectedRuns runs)
    {
        var effect = verb switch
        {
            Dismiss or DismissRange => "What is dismissed does not run, and is no longer reported.",
            RetryRange => "Each gets one attempt, oldest first.",
            RunOccurrence => "The job runs even if this occurrence has succeeded.",
            Run when IsExtra(verb, runs) => "To repeat an unfinished run instead, select Retry on the job's page.",
            Run when runs.Last is not null => "That is the latest occurrence, which has not succeeded.",
            _ => null,
        };
        return Join(effect, DescribeSpared(verb, runs), DescribeOmitted(runs));
    }

    public string Result(CommandSummary command)
    {
        var (verb, runs) = (command.Verb, command.Runs);
        var effect = verb switch
        {
            Dismiss or DismissRange => $"Dismissed {Describe(verb, runs)}.",
            Retry or RetryRange => $"Requested a retry of {Describe(verb, runs)}.",
            Run when job.IsService => $"Requested the start of {job.Name}.",
            Run or RunPartition or RunOccurrence => $"Requested {Describe(verb, runs)}.",
            Pause => command.HasEffect ? $"Paused {job.Name}." : $"{job.Name} was already paused.",
            Resume => command.HasEffect ? $"Resumed {job.Name}." : $"{job.Name} was not paused.",
            Cancel => $"Canceled what {job.Name} was running, waiting to run or reporting as failed.",
            _ => $"{job.Name} received a command of a later release.",
        };
        return Join(effect, DescribeSpared(verb, runs), DescribeOmitted(runs));
    }

    /// <summary>Returns the <see cref="Result"/> for the user who has just given the command.</summary>
    public string Receipt(CommandSummary command) =>
        Join(Result(command), job.HasCandidates ? null : "It takes effect when a worker runs.");

    /// <summary>Returns why a command was not stored, or may not have been.</summary>
    public string Refusal(OperatorCommand command, DispatchResult result)
    {
        if (result.Outage is { } outage)
        {
            var doubt = command.IsPreview ? "" : ", and the command may or may not have been stored";
            return $"the store is unavailable{doubt}: {AdminJobCommands.DescribeOutage(outage)}";
        }

        if (result.Refusal is { } refusal)
            return WithoutParameterName(refusal);
        if (command.Verb == Cancel)
            return $"{job.Name} is not running or waiting for a retry.";

        return DescribeSpared(command.Verb, result.Runs) ??
            $"there is no unfinished run of {job.Name}{DescribeSelection(command)}.";
    }

    private static string Join(params string?[] sentences) => string.Join(' ', sentences.OfType<string>());

    /// <summary>The runtime appends the name of a C# parameter, which means nothing on the page.</summary>
    private static string WithoutParameterName(Exception refusal) =>
        refusal is ArgumentException { ParamName: { } name }
            ? refusal.Message.Replace(new ArgumentException("", name).Message, "", StringComparison.Ordinal)
            : refusal.Message;

    private static string? DescribeSpared(string verb, AffectedRuns runs)
    {
        if (runs.Spared <= 0)
            return null;

        var spared = DisplayFormat.Count(runs.Spared, "unfinished run is", "unfinished runs are");
        var pronoun = runs.Spared == 1 ? "it" : "them";
        return verb is Dismiss or DismissRange
            ? $"{spared} still being attempted. To dismiss {pronoun}, cancel the run first."
            : $"{spared} part of a span or of a removed key, so you can only dismiss {pronoun}.";
    }

    private static string? DescribeOmitted(AffectedRuns runs) =>
        runs.OmittedKeys is { } keys ? $"Omitted, because they did not exist at that occurrence: {keys}." : null;

    private bool IsExtra(string verb, AffectedRuns runs) =>
        verb == Run && runs.Last is null && job.State.HasCronSchedule;

    /// <summary>Returns a phrase such as <c>2 runs of invoices for 8 Jan 02:00 UTC (keys north, south)</c>.</summary>
    private string Describe(string verb, AffectedRuns runs)
    {
        var noun = IsExtra(verb, runs) ? "extra run" : "run";
        var times = runs.First == runs.Last
            ? Phrase("for", runs.First)
            : Phrase("from", runs.First) + Phrase("through", runs.Last);
        var keys = runs.Keys is { } names ? $" ({(names.Count == 1 ? "key" : "keys")} {names})" : "";
        return $"{DisplayFormat.Count(runs.Count, noun, $"{noun}s")} of {job.Name}{times}{keys}";
    }

    private string DescribeSelection(OperatorCommand command)
    {
        var filter = command.Filter;
        var times = command.IsForOccurrence
            ? Phrase("for", command.ScheduledTime)
            : Phrase("from", filter.From) + Phrase("through", filter.Through);
        return filter.Key is { } key ? $"{times} (key {UntrustedText.Line(key, MaxKeyLength)})" : times;
    }

    private string Phrase(string word, DateTimeOffset? time) =>
        time is null ? "" : $" {word} {JobText.Time(time.Value, job.Zone, now)}";
}
