using System.Net;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.Nodes;
using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.Commands;

/// <summary>Sends a job command from the standalone election page to the first worker that can take it.</summary>
internal sealed class JobCommandSender(
    PageSettings settings,
    ElectionMonitors monitors,
    CommandList list,
    NodeClient nodes,
    TimeProvider clock,
    IHostApplicationLifetime lifetime)
{
    private const int MaxAttempts = 5;

    /// <summary>Sends the command, and lists and returns its result. Returns null if too many are running.</summary>
    public async Task<CommandRun?> SendAsync(CommandSubmission submission)
    {
        var snapshot = monitors.SnapshotOf(submission.Election);
        if (list.TryAdd(submission.ToRun(clock.GetUtcNow()) with { Node = snapshot.Leader?.NodeId }) is not { } command)
            return null;

        var result = await SendAsync(command, snapshot);
        list.Replace(result);
        return result;
    }

    /// <summary>Returns the command with its target and result.</summary>
    private async Task<CommandRun> SendAsync(CommandRun command, MonitorSnapshot snapshot)
    {
        CommandRun? firstRefusal = null;
        foreach (var (node, address) in Targets(snapshot))
        {
            string? note = null;
            var (error, tryNext) = await SendAsync(command, node, address, onNote: text => note = $". {text}");
            var result = command with
            {
                Node = node.NodeId,
                State = error is null ? CommandState.Obeyed : CommandState.Refused,
                Note = error ?? $"{node.NodeId} accepted the job command; the job's page shows the outcome{note}",
            };
            if (!tryNext)
                return result;
            firstRefusal ??= result;
        }

        return firstRefusal ?? command with { State = CommandState.Refused, Note = "not sent: no worker is running" };
    }

    private static string RouteOf(CommandRun command)
    {
        var verb = command.Kind.JobCommand!;
        if (command.Kind.IsForRange)
            return verb + command.Runs.ToRangeQuery().ToQueryString();

        return (command.Runs.Key, RunScope.Format(command.Runs.Time)) switch
        {
            ({ } key, { } time) =>
                $"{OperatorCommand.PartitionPrefix}{verb}" +
                $"?key={Uri.EscapeDataString(key)}&scheduledTime={Uri.EscapeDataString(time)}",
            ({ } key, null) => $"{verb}?key={Uri.EscapeDataString(key)}",
            (null, { } time) => $"{verb}?scheduledTime={Uri.EscapeDataString(time)}",
            _ => verb,
        };
    }

    /// <summary>
    /// The leader comes first, because it can start the run immediately. Observers and standby nodes come last,
    /// because they do not run migrations.
    /// </summary>
    private IEnumerable<(CandidateId Node, string? Address)> Targets(MonitorSnapshot snapshot)
    {
        var others = snapshot.Members
            .Where(m => !snapshot.IsLedBy(m) && !snapshot.IsUnresponsive(m, clock.GetUtcNow()))
            .OrderBy(m => m.Role == Role.Observer)
            .Select(m => (m.Id, m.Address));
        if (snapshot.Leader is { } leader)
            others = others.Prepend((new CandidateId(leader.NodeId, leader.Incarnation), leader.Address));
        return others.Take(MaxAttempts);
    }

    /// <summary>
    /// Returns an error, or null if the worker accepted the command. Another worker is tried only if this one certainly
    /// did not store the command, so that a job does not run twice.
    /// </summary>
    private async Task<(string? Error, bool TryNext)> SendAsync(
        CommandRun command, CandidateId node, string? address, Action<string> onNote)
    {
        var stopping = lifetime.ApplicationStopping;
        if (NodeClient.CommandUrl(address) is not { } baseUrl)
            return ($"not sent: {NodeErrors.NotLoopback(address)}", true);
        if (await nodes.VerifyAsync(baseUrl, command.Election, node, stopping) is { } error)
            return ($"not sent: {error}", true);
        try
        {
            var path = $"jobs/{Uri.EscapeDataString(command.Job!)}/{RouteOf(command)}";
            var status = await nodes.SendCommandAsync(
                baseUrl, command.Election, path, node, settings.Admin.Workers!, stopping, onNote);
            return status switch
            {
                HttpStatusCode.Accepted => (null, false),
                HttpStatusCode.Conflict when command.Kind == CommandKind.CancelJob =>
                    ("rejected: nothing that can be canceled is running or waiting for a retry (409)", false),
                HttpStatusCode.Conflict when command.Kind == CommandKind.RetryJob =>
                    ("rejected: the run is no longer unfinished, or the job is disabled (409)", false),
                HttpStatusCode.Conflict when command.Kind == CommandKind.Dismiss =>
                    ("rejected: the run is no longer unfinished, or is still being attempted (409)", false),
                HttpStatusCode.Conflict when command.Kind.IsForRange =>
                    ("rejected: the range has no such unfinished run, or the job is disabled (409)", false),
                HttpStatusCode.BadRequest when command.Kind.IsForRange =>
                    ("rejected: the range ends before it begins, or the job has no such runs (400)", false),
                HttpStatusCode.BadRequest when command.Kind == CommandKind.RunOccurrence =>
                    ("rejected: the time is not a past occurrence of the job's schedule (400)", false),
                HttpStatusCode.NotFound when command.Runs.Key is not null && command.Kind != CommandKind.RunPartition =>
                    ("rejected: the job has no such key (404)", true),
                HttpStatusCode.Conflict => (
                    "rejected: the job's state does not allow this command, " +
                    "or the node cannot run the job and is not the leader (409)",
                    true),
                HttpStatusCode.ServiceUnavailable =>
                    ("the node cannot reach the store; the command may still have been stored (503)", false),
                _ => (NodeErrors.Rejection(status), status is HttpStatusCode.Unauthorized or HttpStatusCode.NotFound),
            };
        }
        catch (HttpRequestException exception) when (exception.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return (NodeErrors.Describe(exception, baseUrl), true);
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            return ($"{NodeErrors.Describe(exception, baseUrl)}; the command may still have been stored", false);
        }
    }
}
