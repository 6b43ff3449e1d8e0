using System.Collections.Immutable;

namespace AspireElection.Tests.Core;

/// <summary>Checks each rule in every state, with counters of zero and one and the extreme priorities.</summary>
public sealed class NodeRulesTests
{
    private const string Awaited = "backfill";
    private const string Other = "report";

    private static readonly bool[] s_both = [false, true];
    private static readonly int[] s_counts = [0, 1];

    [Fact]
    public void A_node_that_must_not_lead_does_not_campaign() =>
        ForEachState((_, _, conduct) => conduct.ResignsBecause is null || !conduct.Campaigns);

    [Fact]
    public void Only_a_stop_an_exit_retirement_or_standby_forces_a_resignation() => ForEachState((state, _, conduct) =>
    {
        if (state.Phase is NodePhase.Draining or NodePhase.Stopped)
            return conduct.ResignsBecause == LossReason.Stopped;

        var mustResign = state.Exit != ExitStage.None || state.IsRetired || state.IsStandby;
        return conduct.ResignsBecause == (mustResign ? LossReason.Resigned : null);
    });

    [Fact]
    public void A_node_campaigns_exactly_if_nothing_keeps_it_out() => ForEachState((state, _, conduct) =>
    {
        bool[] obstacles =
        [
            state.Phase is not (NodePhase.AheadOfHost or NodePhase.Overdue or NodePhase.Serving),
            state.IsObserver,
            state.IsStandby,
            state.IsRetired,
            state.Exit != ExitStage.None,
            state.Abstentions > 0,
            state.SchemaWaits > 0 && !state.RecordNeedsLeader,
            state.Schema == SchemaNeed.Unmet && !state.RecordNeedsLeader,
        ];
        return conduct.Campaigns == !obstacles.Contains(true);
    });

    [Fact]
    public void Only_a_serving_node_admits_a_job_that_was_not_awaited() =>
        ForEachState((state, _, conduct) => conduct.Admits(Other) == (state.Phase == NodePhase.Serving));

    [Fact]
    public void A_node_that_campaigns_admits_the_jobs_that_it_awaits() =>
        ForEachState((state, _, conduct) => !conduct.Campaigns || state.AwaitedJobs.All(conduct.Admits));

    [Fact]
    public void A_node_that_stops_admits_no_work() =>
        ForEachState((state, _, conduct) => state.Phase < NodePhase.Draining || !conduct.Admits(Awaited));

    [Fact]
    public void Standby_overrides_a_request_for_a_handover_which_overrides_the_rest() =>
        ForEachState((state, _, conduct) => state switch
        {
            { IsStandby: true } => conduct.Priority == Member.StandbyPriority,
            { HandoverRequests: > 0 } => conduct is { Priority: int.MaxValue, RanksLast: false },
            _ => conduct.RanksLast || conduct.Priority == state.Priority,
        });

    [Fact]
    public void A_serving_node_never_ranks_last() =>
        ForEachState((state, _, conduct) => state.Phase != NodePhase.Serving || !conduct.RanksLast);

    [Fact]
    public void A_leader_ranks_last_exactly_if_its_start_is_overdue_and_it_has_never_requested_a_handover() =>
        ForEachState((state, leads, conduct) =>
            !leads || conduct.RanksLast == (state.Phase == NodePhase.Overdue && !state.HasRequestedHandover));

    [Fact]
    public void A_candidate_that_would_run_only_its_awaited_jobs_ranks_last_unless_it_needs_a_handover() =>
        ForEachState((state, leads, conduct) =>
        {
            var runsOnlyPart = conduct.Campaigns && conduct.Admits(Awaited) && !conduct.Admits(Other);
            return leads || !runsOnlyPart || state.HandoverRequests > 0 || conduct.RanksLast;
        });

    [Fact]
    public void Nodes_that_rank_last_keep_their_order_between_standby_and_the_usual_priorities()
    {
        int[] priorities = [int.MinValue, -1000, 0, 1000];

        var advertised = priorities
            .Select(priority => new NodeState(priority, false, false) { Phase = NodePhase.Overdue })
            .Select(state => NodeRules.Decide(state, leads: false).Priority)
            .ToList();

        Assert.Equal(advertised.Distinct().Order(), advertised);
        Assert.All(advertised, priority => Assert.InRange(priority, Member.StandbyPriority + 1, -1_000_000));
    }

    private static void ForEachState(Func<NodeState, bool, NodeConduct, bool> holds)
    {
        foreach (var state in ListStates())
        {
            foreach (var leads in s_both)
            {
                var conduct = NodeRules.Decide(state, leads);
                if (!holds(state, leads, conduct))
                    Assert.Fail($"{state} (leads: {leads}) results in {conduct}");
            }
        }
    }

    private static IEnumerable<NodeState> ListStates() =>
        from priority in (int[])[int.MinValue, 0, int.MaxValue]
        from isObserver in s_both
        from isStandby in s_both
        from phase in Enum.GetValues<NodePhase>()
        from exit in Enum.GetValues<ExitStage>()
        from isRetired in s_both
        from schema in Enum.GetValues<SchemaNeed>()
        from schemaWaits in s_counts
        from recordNeedsLeader in s_both
        from abstentions in s_counts
        from hasRequestedHandover in s_both
        from handoverRequests in hasRequestedHandover ? s_counts : [0]
        from awaitedJobs in (ImmutableHashSet<string>[])[[], [Awaited]]
        select new NodeState(priority, isObserver, isStandby)
        {
            Phase = phase,
            Exit = exit,
            IsRetired = isRetired,
            Schema = schema,
            SchemaWaits = schemaWaits,
            RecordNeedsLeader = recordNeedsLeader,
            Abstentions = abstentions,
            HandoverRequests = handoverRequests,
            HasRequestedHandover = hasRequestedHandover,
            AwaitedJobs = awaitedJobs,
        };
}
