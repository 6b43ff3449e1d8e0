using System.Net;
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
    /// Starts a failover test and completes when the target node responds; the election is then monitored in the
    /// background. Returns null if too many failover tests are running.
    /// </summary>
    public async Task<CommandRun?> RunAsync(CommandSubmission submission)
    {
        var snapshot = monitors.SnapshotOf(submission.Election);
        var leader = snapshot.Leader;
        var leaseDuration = snapshot.LeaseDuration;
        var target = FindTarget(submission, snapshot);
        var previous = leader ?? snapshot.Vacancy?.PreviousLeader;
        var isLeader = leader is not null && target?.Id == new CandidateId(leader.NodeId, leader.Incarnation);
        if (list.TryAdd(submission.ToRun(clock.GetUtcNow()) with
        {
            Node = target?.Id.NodeId,
            PreviousTerm = previous?.Term ?? 0,
            PreviousLeader = leader?.NodeId,
            TargetsLeader = isLeader,
        }) is not { } test)
        {
            return null;
        }

        if (target is not var (node, address))
            MarkRejected(
                test, submission.Node is null ? "not sent: there is no leader" : "not sent: the member has left");
        else if (settings.LocalCandidate?.Invoke(submission.Election) is { } localNode)
            await RunLocallyAsync(test, localNode, node, leaseDuration);
        else if (NodeClient.CommandUrl(address) is not { } baseUrl)
            MarkRejected(test, $"not sent: {NodeErrors.NotLoopback(address)}");
        else if (await nodes.VerifyAsync(baseUrl, test.Election, node, lifetime.ApplicationStopping) is { } error)
            MarkRejected(test, $"not sent: {error}");
        else
            await InjectFaultAsync(test, command => SendCommandAsync(baseUrl, test, command, node), leaseDuration);
        return test;
    }

    /// <summary>
    /// Returns the selected member, or the leader if none is selected. Returns null if that member has left or there is
    /// no leader.
    /// </summary>
    private static Target? FindTarget(CommandSubmission submission, MonitorSnapshot snapshot)
    {
        if (submission.Node is { } selected)
        {
            var member = snapshot.Members.FirstOrDefault(m => m.Id == selected);
            return member is null ? null : new Target(selected, member.Address);
        }

        if (snapshot.Leader is not { } leader)
            return null;
        return new Target(new CandidateId(leader.NodeId, leader.Incarnation), leader.Address);
    }

    /// <summary>
    /// Runs a failover test on the local node. An election page that is embedded in an application controls no other
    /// node.
    /// </summary>
    private async Task RunLocallyAsync(CommandRun test, Candidate localNode, CandidateId node, TimeSpan leaseDuration)
    {
        if (localNode.Id != node)
            MarkRejected(
                test,
                $"not sent: the request reached {localNode.Id.NodeId}, which controls only itself; " +
                $"open the election page of {node.NodeId}, or try again if a load balancer selects the node");
        else if (localNode.IsLeader)
            await InjectFaultAsync(test, _ => ResignAsync(localNode), leaseDuration);
        else
            MarkRejected(test, "rejected: the node is not the leader");
    }

    private static Task<string?> ResignAsync(Candidate localNode)
    {
        // The resignation is not awaited, because it lasts until the jobs have drained. The caller monitors the
        // election instead.
        _ = localNode.ResignAsync();
        return Task.FromResult<string?>(null);
    }

    /// <summary>Sends a node the command that injects a fault, and starts waiting for the next term.</summary>
    /// <param name="test">The failover test to run.</param>
    /// <param name="send">Sends the admin command. Returns an error, or null if the node accepted it.</param>
    /// <param name="leaseDuration">The lease duration of the election.</param>
    private async Task InjectFaultAsync(CommandRun test, Func<string, Task<string?>> send, TimeSpan leaseDuration)
    {
        leaseDuration = leaseDuration < MinLeaseDuration ? MinLeaseDuration : leaseDuration;
        var failoverTime = test.TargetsLeader ? 2 * leaseDuration : TimeSpan.Zero;
        var timeout = (test.Duration ?? TimeSpan.Zero) + failoverTime + TimeoutMargin;
        var path = test.Kind.Name;
        if (test.Duration is { } length)
            path += $"?for={(int)length.TotalSeconds}s";

        // Start monitoring the election before sending the fault, because the next leader may be elected before the
        // node's response arrives.
        using var rejected = new CancellationTokenSource();
        var nextTerm = watcher.WaitForResultAsync(test, timeout, rejected.Token);
        var error = await send(path);
        if (error is null)
        {
            list.Replace(test with { State = CommandState.Watched });
            _ = PublishResultAsync(nextTerm);
            return;
        }

        await rejected.CancelAsync();
        await nextTerm;
        MarkRejected(test, error);

        // The result is published only after the node has responded, so a rejected failover test never shows a leader
        // change.
        async Task PublishResultAsync(Task<CommandRun> end) => list.Replace(await end);
    }

    /// <summary>
    /// Sends a command to a worker and returns an error, or null if the worker accepted it or may have. A killed worker
    /// can exit before it responds.
    /// </summary>
    private async Task<string?> SendCommandAsync(Uri baseUrl, CommandRun test, string command, CandidateId node)
    {
        try
        {
            var status = await nodes.SendCommandAsync(
                baseUrl, test.Election, command, node, settings.Admin.Workers!, lifetime.ApplicationStopping);
            if (status != HttpStatusCode.Accepted)
                return NodeErrors.Rejection(status);

            // A worker kills itself as soon as its response has been received.
            if (test.TargetsLeader && test.Kind == CommandKind.Kill)
                monitors.RecordKill(test.Election, test.PreviousTerm);

            return null;
        }
        catch (HttpRequestException exception) when (exception.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return NodeErrors.Describe(exception, baseUrl);
        }
        catch (HttpRequestException exception) when (test.Kind != CommandKind.Kill)
        {
            return $"{NodeErrors.Describe(exception, baseUrl)}; the request may still have run";
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    private void MarkRejected(CommandRun test, string reason) =>
        list.Replace(test with { State = CommandState.Refused, Note = reason });

    private readonly record struct Target(CandidateId Id, string? Address);
}
