using System.Net;
using System.Text.Json;
using AspireElection.Dashboard.Nodes;
using AspireElection.Dashboard.Watching;
using AspireElection.Dashboard.Words;

namespace AspireElection.Dashboard.Drills;

/// <summary>Has a node suffer what was ordered, and measures how the seat goes on.</summary>
internal sealed class DrillRunner(
    PageSettings settings, Watches watches, DrillList list, NodeClient nodes, TimeProvider clock, IHostApplicationLifetime lifetime)
{
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ShortestLease = TimeSpan.FromSeconds(1);

    /// <summary>Ends with the node's answer; the seat is watched on. Null where too many drills are under way.</summary>
    public async Task<DrillRun?> RunAsync(DrillOrder order)
    {
        var picture = watches.Of(order.Election);
        var leader = picture.Leader;
        var target = order.Node is { } id
            ? picture.Members.FirstOrDefault(m => m.Id == id) is { } member ? (id, member.Address) : ((CandidateId, string?)?)null
            : leader is null ? null : (new CandidateId(leader.NodeId, leader.Incarnation), leader.Address);
        var before = leader ?? picture.Vacancy?.Last;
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
            Refuse(drill, order.Node is null ? "nobody leads" : "this member has left");
        else if (settings.OwnNode?.Invoke(order.Election) is { } own)
            await OrderOwnAsync(drill, own, node, order.Job, picture.LeaseLength);
        else if (NodeClient.Place(address) is not { } place)
            Refuse(drill, $"the address {address ?? "(none)"} is none of this machine: nothing was sent");
        else if (await ProblemAtAsync(place, order.Election, node) is { } problem)
            Refuse(drill, $"{problem}: nothing was sent");
        else if (order.Job is { } job)
            await RunJobAsync(drill, place, node, job);
        else
            await CallAsync(drill, said => ProblemOfAsync(place, drill, said, node), leader is { } l && node == new CandidateId(l.NodeId, l.Incarnation), picture.LeaseLength);
        return drill;
    }

    /// <summary>
    /// Asks, without the token, whether the node is still there. A port of this machine that a dead worker had may be
    /// somebody else's by now. It is no proof, but who answers falsely gets nothing that opens another node.
    /// </summary>
    private async Task<string?> ProblemAtAsync(Uri place, string election, CandidateId node)
    {
        try
        {
            var answers = await nodes.AskAsync(place, NodeClient.Long, lifetime.ApplicationStopping);
            return answers.Any(a => a.IsOf(election, node)) ? null : $"at {place.Authority} answers another node";
        }
        catch (Exception exception) when (exception is HttpRequestException or JsonException or OperationCanceledException)
        {
            return Describe(exception, place);
        }
    }

    /// <summary>In an application of its own, the page orders something of this very node alone.</summary>
    private async Task OrderOwnAsync(DrillRun drill, Candidate own, CandidateId node, string? job, TimeSpan lease)
    {
        if (own.Id != node)
            Refuse(drill, $"use the page of {node.NodeId}: this one is that of {own.Id.NodeId}");
        else if (job is null && own.IsLeader)
            await CallAsync(drill, _ => ResignAsync(own), isLeader: true, lease);
        else if (job is not null && own.TryRunJob(job))
            Obey(drill);
        else
            Refuse(drill, "it does not lead");
    }

    private static Task<string?> ResignAsync(Candidate own)
    {
        // As long as the jobs drain: the seat is watched meanwhile.
        _ = own.ResignAsync();
        return Task.FromResult<string?>(null);
    }

    private void Obey(DrillRun drill) => list.Replace(drill with { State = DrillState.Obeyed, Note = $"{drill.Node} runs it; how it ends stands among the jobs" });

    private async Task RunJobAsync(DrillRun drill, Uri place, CandidateId node, string job)
    {
        if (await ProblemOfAsync(place, drill, $"jobs/{Uri.EscapeDataString(job)}/run", node) is { } problem)
            Refuse(drill, problem);
        else
            Obey(drill);
    }

    /// <param name="drill">What was ordered.</param>
    /// <param name="give">Gives the order; null where the node obeys.</param>
    /// <param name="isLeader">Whether the node leads.</param>
    /// <param name="lease">Of the election.</param>
    private async Task CallAsync(DrillRun drill, Func<string, Task<string?>> give, bool isLeader, TimeSpan lease)
    {
        lease = lease < ShortestLease ? ShortestLease : lease;
        var limit = (drill.For ?? TimeSpan.Zero) + (isLeader ? 2 * lease : TimeSpan.Zero) + Slack;
        var order = drill.Kind.Name;
        if (drill.For is { } length)
            order += $"?for={(int)length.TotalSeconds}s";

        // Watched from before the call: the next leader may be there before the answer is.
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

        // What was seen counts once the answer is known, so that a drill which was refused has no result.
        async Task EndAsync(Task<DrillRun> end) => list.Replace(await end);
    }

    /// <summary>Null where the node obeys, or may: a killed one may not come to answer.</summary>
    private async Task<string?> ProblemOfAsync(Uri place, DrillRun drill, string order, CandidateId node)
    {
        try
        {
            return await nodes.OrderAsync(place, drill.Election, order, node, settings.Admin.Workers!, lifetime.ApplicationStopping) switch
            {
                HttpStatusCode.Accepted => null,
                HttpStatusCode.Conflict => "refused: it does not lead (409)",
                HttpStatusCode.Unauthorized => $"refused: its {PageSettings.WorkersToken} is another one than this dashboard's (401)",
                HttpStatusCode.NotFound => $"refused: it was started without {PageSettings.WorkersToken}, or is of an older version: update it (404)",
                var status => $"refused: it answered {(int)status}",
            };
        }
        catch (HttpRequestException exception) when (exception.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return Describe(exception, place);
        }
        catch (HttpRequestException exception) when (drill.Kind != DrillKind.Kill)
        {
            return $"{Describe(exception, place)}: it may have obeyed";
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
                var picture = watches.Of(drill.Election);
                var passed = clock.GetElapsedTime(sent);
                if (picture.Leader is { } leader && leader.Term > drill.TermBefore)
                    return drill with { State = DrillState.Changed, Next = leader };
                if (passed >= limit)
                    return drill with { State = DrillState.Unchanged, Note = Unchanged(picture, drill, passed) };
                await ChangeSignal.WaitAsync(change, limit - passed, end.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // The node refused, or the dashboard stops: there is no result.
            return drill;
        }
    }

    private static string Unchanged(ElectionPicture picture, DrillRun drill, TimeSpan passed) => picture switch
    {
        { Trouble: not null } => "unknown: the store does not answer the dashboard",
        { Leader: { } leader } => $"the leader stayed: {leader.NodeId}, term {leader.Term}",
        _ when drill.LedBefore is null => "nobody has led since",
        _ => $"nobody leads after {Texts.Duration(passed)}",
    };

    private void Refuse(DrillRun drill, string why) => list.Replace(drill with { State = DrillState.Refused, Note = why });

    private static string Describe(Exception exception, Uri place) => exception switch
    {
        HttpRequestException { StatusCode: { } status } => $"{place.Authority} answered {(int)status}, which is none of a worker",
        HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } => $"{place.Authority} refused the connection",
        OperationCanceledException => $"{place.Authority} did not answer in time",
        _ => $"{place.Authority} gave an answer that is none of a worker",
    };
}
