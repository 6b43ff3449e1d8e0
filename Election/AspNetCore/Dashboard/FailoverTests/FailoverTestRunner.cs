using System.Net;
using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Nodes;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.FailoverTests;

/// <summary>Sends a failover test to its target node and records the leader change that follows.</summary>
internal sealed class FailoverTestRunner(
    PageSettings settings,
    ElectionMonitors monitors,
    CommandList list,
    FailoverTestWatcher watcher,
    NodeClient nodes,
    TimeProvider clock,
    IHostApplicationLifetime lifetime)
{
    private static readonly TimeSpan TimeoutMargin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MinLeaseDuration = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Starts a failover test, and returns it as soon as the target has accepted or refused it. The election is then
    /// monitored in the background. Returns null if too many failover tests are running.
    /// </summary>
    public async Task<CommandRun?> RunAsync(CommandSubmission submission, bool isPolled = false)
    {
        var snapshot = monitors.SnapshotOf(submission.Election);
        var leader = snapshot.Leader;
        var target = FailoverTestTargets.Find(submission, snapshot);
        var test = list.TryAdd(new CommandRun
        {
            StartedAt = clock.GetUtcNow(),
            Election = submission.Election,
            Kind = submission.Kind,
            Duration = submission.Duration,
            IsPolled = isPolled,
            Node = target?.Id.NodeId,
            LeaseDuration = snapshot.LeaseDuration,
            PreviousTerm = (leader ?? snapshot.Vacancy?.PreviousLeader)?.Term ?? 0,
            PreviousLeader = leader?.NodeId,
            TargetsLeader = target is not null && leader?.Matches(target.Id) == true,
        });
        if (test is null)
            return null;
        if (target is null)
            return Refuse(test, submission.Node is null ? "not sent: there is no leader" : "not sent: the member left");

        // Monitoring starts before the fault is sent, because the next leader may be elected before the node's response
        // arrives.
        using var refused = new CancellationTokenSource();
        var result = watcher.WaitForResultAsync(test, TimeoutOf(test), refused.Token);
        if (await InjectAsync(test, target) is { } error)
        {
            await refused.CancelAsync();
            await result;
            return Refuse(test, error);
        }

        // The result is published only after the node has responded, so a refused test never shows a leader change.
        test = test with { State = CommandState.Watched };
        list.Replace(test);
        _ = PublishAsync(result);
        return test;
    }

    private static TimeSpan TimeoutOf(CommandRun test)
    {
        var lease = test.LeaseDuration < MinLeaseDuration ? MinLeaseDuration : test.LeaseDuration;
        // A lease that was not renewed after a short fault has expired by then.
        if (test.IsTooShort)
            return lease + TimeoutMargin;

        return (test.Duration ?? TimeSpan.Zero) + (test.TargetsLeader ? 2 * lease : TimeSpan.Zero) + TimeoutMargin;
    }

    /// <summary>Returns an error, or null if the target has accepted the test or may have.</summary>
    private async Task<string?> InjectAsync(CommandRun test, FailoverTestTarget target)
    {
        var own = settings.CandidateOf(test.Election);
        if (target.Id == own.Id && test.Kind == CommandKind.Resign)
            return Resign(own);

        if (settings.TokenOf(test.Election) is not { } token)
        {
            return $"not sent: the request reached {own.Id.NodeId}, which controls only itself; " +
                $"open the election page of {target.Id.NodeId}, or try again if a load balancer selects the node";
        }

        if (NodeClient.FindBaseUrl(target.Address) is not { } baseUrl)
            return NodeErrors.NotLoopback(target.Address);
        if (target.Id == own.Id && test.Kind == CommandKind.Kill)
            return "not sent: the leader serves this page, and the results would be lost with its process";

        string nonce;
        try
        {
            nonce = await nodes.GetNonceAsync(baseUrl, test.Election, lifetime.ApplicationStopping);
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            return $"not sent: {NodeErrors.Describe(exception, baseUrl)}";
        }

        return await SendAsync(test, target.Id, baseUrl, token, nonce);
    }

    private static string? Resign(Candidate own)
    {
        if (!own.IsLeader)
            return NodeErrors.NotLeader;

        // The resignation is not awaited, because it lasts until the jobs have drained.
        _ = own.ResignAsync();
        return null;
    }

    private async Task<string?> SendAsync(CommandRun test, CandidateId node, Uri baseUrl, string token, string nonce)
    {
        var command = test.Kind == CommandKind.Resign ? FailoverTestEndpoints.Handover : test.Kind.Name;
        var query = test.Duration is { } length ? $"?for={(int)length.TotalSeconds}s" : "";
        var route = NodeClient.RouteOf(baseUrl, test.Election, command + query);
        try
        {
            var status = await nodes.SendAsync(route, node, token, nonce, lifetime.ApplicationStopping);
            if (status != HttpStatusCode.Accepted)
                return NodeErrors.Rejection(status);

            // A node kills itself as soon as its response has been received.
            if (test.Kind == CommandKind.Kill)
                monitors.RecordKill(test.Election, node, test.TargetsLeader ? test.PreviousTerm : null);

            return null;
        }
        catch (HttpRequestException exception) when (exception.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return $"not sent: {NodeErrors.Describe(exception, baseUrl)}";
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            // The node has issued a nonce, so it probably received the command. The election shows whether it did.
            return null;
        }
    }

    private async Task PublishAsync(Task<CommandRun> result) => list.Replace(await result);

    private CommandRun Refuse(CommandRun test, string reason)
    {
        test = test with { State = CommandState.Refused, Note = reason };
        list.Replace(test);
        return test;
    }
}
