using System.Net;
using System.Text.Json;
using AspireElection.Dashboard.Nodes;
using AspireElection.Dashboard.Watching;
using AspireElection.Dashboard.Words;

namespace AspireElection.Dashboard.Drills;

/// <summary>Sends a drill to its target node and records the leader change that follows.</summary>
internal sealed class DrillRunner(
    PageSettings settings, Watches watches, DrillList list, NodeClient nodes, TimeProvider clock, IHostApplicationLifetime lifetime)
{
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ShortestLease = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Completes when the node responds; the election is then monitored in the background. Returns null if too many
    /// drills are running.
    /// </summary>
    public async Task<DrillRun?> RunAsync(DrillOrder order)
    {
        var snapshot = watches.Of(order.Election);
        var leader = snapshot.Leader;
        var target = order.Node is { } id
            ? snapshot.Members.FirstOrDefault(m => m.Id == id) is { } member ? (id, member.Address) : ((CandidateId, string?)?)null
            : leader is null ? null : (new CandidateId(leader.NodeId, leader.Incarnation), leader.Address);
        var before = leader ?? snapshot.Vacancy?.Last;
        if (list.TryAdd(new DrillRun
        {
            At = clock.GetUtcNow(),
            Election = order.Election,
            Kind = order.Kind,
            For = order.For,
            Job = order.Job,
            Node = target?.Item1.NodeId,
            TermBefore = before?.Term ?? 0,
            LedBefore = leader?.NodeId,
        }) is not { } drill)
        {
            return null;
        }

        if (target is not var (node, address))
            Refuse(drill, order.Node is null ? "not sent: there is no leader" : "not sent: the member has left");
        else if (settings.OwnNode?.Invoke(order.Election) is { } own)
            await OrderOwnAsync(drill, own, node, order.Job, snapshot.LeaseLength);
        else if (NodeClient.Place(address) is not { } place)
            Refuse(drill, $"not sent: the address {address ?? "(none)"} is not a loopback address");
        else if (await ProblemAtAsync(place, order.Election, node) is { } problem)
            Refuse(drill, $"not sent: {problem}");
        else if (order.Job is { } job)
            await RunJobAsync(drill, place, node, job);
        else
            await CallAsync(drill, said => ProblemOfAsync(place, drill, said, node), leader is { } l && node == new CandidateId(l.NodeId, l.Incarnation), snapshot.LeaseLength);
        return drill;
    }

    /// <summary>
    /// Checks with an unauthenticated request that the node is still at its address, because another process may have
    /// reused the port of a dead worker. The response can be forged, but an impostor receives nothing that is valid for
    /// another node.
    /// </summary>
    private async Task<string?> ProblemAtAsync(Uri place, string election, CandidateId node)
    {
        try
        {
            var answers = await nodes.AskAsync(place, NodeClient.Long, lifetime.ApplicationStopping);
            return answers.Any(a => a.IsOf(election, node)) ? null : $"a different node responded at {place.Authority}";
        }
        catch (Exception exception) when (exception is HttpRequestException or JsonException or OperationCanceledException)
        {
            return Describe(exception, place);
        }
    }

    /// <summary>Runs a drill on the local node. A page embedded in an application controls no other node.</summary>
    private async Task OrderOwnAsync(DrillRun drill, Candidate own, CandidateId node, string? job, TimeSpan lease)
    {
        if (own.Id != node)
            Refuse(drill, $"not sent: this page controls only {own.Id.NodeId}; open the election page of {node.NodeId}");
        else if (job is null && own.IsLeader)
            await CallAsync(drill, _ => ResignAsync(own), isLeader: true, lease);
        else if (job is not null && own.TryRunJob(job))
            Obey(drill);
        else
            Refuse(drill, "rejected: the node is not the leader");
    }

    private static Task<string?> ResignAsync(Candidate own)
    {
        // Not awaited, because resigning lasts until the jobs have drained. The caller monitors the election instead.
        _ = own.ResignAsync();
        return Task.FromResult<string?>(null);
    }

    private void Obey(DrillRun drill) => list.Replace(drill with { State = DrillState.Obeyed, Note = $"{drill.Node} accepted the job; see the Jobs table for the outcome" });

    private async Task RunJobAsync(DrillRun drill, Uri place, CandidateId node, string job)
    {
        if (await ProblemOfAsync(place, drill, $"jobs/{Uri.EscapeDataString(job)}/run", node) is { } problem)
            Refuse(drill, problem);
        else
            Obey(drill);
    }

    /// <summary>Sends a fault to a node and starts waiting for the next term.</summary>
    /// <param name="drill">The drill to run.</param>
    /// <param name="give">Sends the command. Returns an error, or null if the node accepted it.</param>
    /// <param name="isLeader">Whether the target is the leader.</param>
    /// <param name="lease">The lease duration of the election.</param>
    private async Task CallAsync(DrillRun drill, Func<string, Task<string?>> give, bool isLeader, TimeSpan lease)
    {
        lease = lease < ShortestLease ? ShortestLease : lease;
        var limit = (drill.For ?? TimeSpan.Zero) + (isLeader ? 2 * lease : TimeSpan.Zero) + Slack;
        var order = drill.Kind.Name;
        if (drill.For is { } length)
            order += $"?for={(int)length.TotalSeconds}s";

        // Monitoring starts before the request, because the next leader may be elected before the response arrives.
        using var refused = new CancellationTokenSource();
        var sent = clock.GetTimestamp();
        var watched = WatchAsync(drill, sent, limit, refused.Token);
        var problem = await give(order);
        if (problem is null)
        {
            list.Replace(drill with { State = DrillState.Watched });
            _ = EndAsync(watched);
            return;
        }

        await refused.CancelAsync();
        await watched;
        Refuse(drill, problem);

        // The result is published only after the node has responded, so a rejected drill never shows a leader change.
        async Task EndAsync(Task<DrillRun> end) => list.Replace(await end);
    }

    /// <summary>
    /// Sends a command to a worker and returns an error, or null if the worker accepted it or may have. A killed worker
    /// can exit before it responds.
    /// </summary>
    private async Task<string?> ProblemOfAsync(Uri place, DrillRun drill, string order, CandidateId node)
    {
        try
        {
            return await nodes.OrderAsync(place, drill.Election, order, node, settings.Admin.Workers!, lifetime.ApplicationStopping) switch
            {
                HttpStatusCode.Accepted => null,
                HttpStatusCode.Conflict => "rejected: the node is not the leader (409)",
                HttpStatusCode.Unauthorized => $"rejected: the node and the election page have different values of {PageSettings.WorkersToken} (401)",
                HttpStatusCode.NotFound => $"rejected: the node was started without {PageSettings.WorkersToken}, or runs an older version and must be updated (404)",
                var status => $"rejected: the node returned HTTP {(int)status}",
            };
        }
        catch (HttpRequestException exception) when (exception.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return Describe(exception, place);
        }
        catch (HttpRequestException exception) when (drill.Kind != DrillKind.Kill)
        {
            return $"{Describe(exception, place)}; the request may still have run";
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    private async Task<DrillRun> WatchAsync(DrillRun drill, long sent, TimeSpan limit, CancellationToken refused)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(refused, lifetime.ApplicationStopping);
        try
        {
            while (true)
            {
                var change = watches.Changed.Next;
                var snapshot = watches.Of(drill.Election);
                var passed = clock.GetElapsedTime(sent);
                if (snapshot.Leader is { } leader && leader.Term > drill.TermBefore)
                    return drill with { State = DrillState.Changed, Next = leader };
                if (passed >= limit)
                    return drill with { State = DrillState.Unchanged, Note = Unchanged(snapshot, drill, passed) };
                await ChangeSignal.WaitAsync(change, limit - passed, end.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // The node rejected the drill or the host is stopping, so there is no result.
            return drill;
        }
    }

    private static string Unchanged(ElectionPicture snapshot, DrillRun drill, TimeSpan passed) => snapshot switch
    {
        { Trouble: not null } => "unknown: the election page cannot reach the store",
        { Leader: { } leader } => $"no leader change: {leader.NodeId} is still the leader in term {leader.Term}",
        _ when drill.LedBefore is null => "there is still no leader",
        _ => $"no leader after {Texts.Duration(passed)}",
    };

    private void Refuse(DrillRun drill, string why) => list.Replace(drill with { State = DrillState.Refused, Note = why });

    private static string Describe(Exception exception, Uri place) => exception switch
    {
        HttpRequestException { StatusCode: { } status } => $"{place.Authority} returned HTTP {(int)status}, which is not a worker's response",
        HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } => $"{place.Authority} refused the connection",
        OperationCanceledException => $"{place.Authority} timed out",
        _ => $"{place.Authority} returned an invalid response",
    };
}
