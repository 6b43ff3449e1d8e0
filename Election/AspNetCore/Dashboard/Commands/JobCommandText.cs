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
        return Join(effect, DescribeIneligible(verb, runs), runs.DescribeOmitted());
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
        return Join(effect, DescribeIneligible(verb, runs), runs.DescribeOmitted());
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

        var reasons = Join(DescribeIneligible(command.Verb, result.Runs), result.Runs.DescribeOmitted());
        return reasons.Length > 0 ? reasons : $"there is no unfinished run of {job.Name}{DescribeSelection(command)}.";
    }

    private static string Join(params string?[] sentences) => string.Join(' ', sentences.OfType<string>());

    /// <summary>The runtime appends the name of a C# parameter, which means nothing on the page.</summary>
    private static string WithoutParameterName(Exception refusal) =>
        refusal is ArgumentException { ParamName: { } name }
            ? refusal.Message.Replace(new ArgumentException("", name).Message, "", StringComparison.Ordinal)
            : refusal.Message;

    private static string? DescribeIneligible(string verb, AffectedRuns runs)
    {
        if (runs.IneligibleCount <= 0)
            return null;

        var ineligible = DisplayFormat.Count(runs.IneligibleCount, "unfinished run is", "unfinished runs are");
        var pronoun = runs.IneligibleCount == 1 ? "it" : "them";
        return verb is Dismiss or DismissRange
            ? $"{ineligible} still being attempted. To dismiss {pronoun}, cancel the run first."
            : $"{ineligible} part of a span or of a removed key, or outside a key's times, so you can only " +
                $"dismiss {pronoun}.";
    }

    /// <summary>A zone that the runs name may be only an offset, which their times have too.</summary>
    private static TimeZoneInfo FindZone(string id, DateTimeOffset time) =>
        TimeZoneInfo.TryFindSystemTimeZoneById(id, out var zone) ? zone : OccurrenceZones.OfOffset(time);

    private static string Phrase(string? first, string? last)
    {
        if (first is not null && first == last)
            return $" for {first}";

        return (first is null ? "" : $" from {first}") + (last is null ? "" : $" through {last}");
    }

    private bool IsExtra(string verb, AffectedRuns runs) =>
        verb == Run && runs.Last is null && job.State.HasCronSchedule;

    /// <summary>Returns a phrase such as <c>2 runs of invoices for 8 Jan 02:00 UTC (keys north, south)</c>.</summary>
    private string Describe(string verb, AffectedRuns runs)
    {
        var noun = IsExtra(verb, runs) ? "extra run" : "run";
        var keys = runs.Keys is { } names ? $" ({(names.Count == 1 ? "key" : "keys")} {names})" : "";
        return $"{DisplayFormat.Count(runs.Count, noun, $"{noun}s")} of {job.Name}{DescribeTimes(runs)}{keys}";
    }

    private string DescribeTimes(AffectedRuns runs)
    {
        if (runs is { FirstLocal: { } first, LastLocal: { } last })
        {
            var times = Phrase(JobText.LocalTime(first, now), JobText.LocalTime(last, now));
            return runs.Keys is { Count: > 1 } ? $"{times} in each key's time zone" : $"{times} local time";
        }

        var zone = runs is { Zone: { } id, First: { } time } ? FindZone(id, time) : job.Zone;
        return Phrase(Format(runs.First, zone), Format(runs.Last, zone));
    }

    private string DescribeSelection(OperatorCommand command)
    {
        var filter = command.Filter;
        var occurrence = command.IsForOccurrence ? Format(command.ScheduledTime, job.Zone) : null;
        var times = Phrase(
            occurrence ?? Format(filter.FromDate) ?? Format(filter.From, job.Zone),
            occurrence ?? Format(filter.ThroughDate) ?? Format(filter.Through, job.Zone));
        return filter.Key is { } key ? $"{times} (key {UntrustedText.Line(key, MaxKeyLength)})" : times;
    }

    private string? Format(DateTimeOffset? time, TimeZoneInfo? zone) =>
        time is null ? null : JobText.Time(time.Value, zone, now);

    private string? Format(DateOnly? date) => date is null ? null : JobText.Date(date.Value, now);
}
