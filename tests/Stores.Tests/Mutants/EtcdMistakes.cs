using AspireElection.Stores.Tests.Etcd;
using AspireElection.Tests.Mutants;

namespace AspireElection.Stores.Tests.Mutants;

/// <summary>What clients of etcd get wrong, put into this one.</summary>
internal static class EtcdMistakes
{
    private const string Store = "Etcd/";

    public static IReadOnlyList<StoreMistake> All { get; } =
    [
        new(new("a kept lease is a held seat", "the key of a lease that is kept may have been deleted",
                new Edit(
                    Store + "Leading/HeldLease.cs", "look.KeyOf(0).Created == _record.Created", "look.SentAt > 0")),
            Leases("A_renewal_reports_lost_if_the_key_was_deleted_although_the_etcd_lease_exists")),
        new(new("a key of the same name is the same key", "somebody put it again, and others may have led meanwhile",
                new Edit(
                    Store + "Leading/HeldLease.cs",
                    "look.KeyOf(0).Created == _record.Created",
                    "look.KeyOf(0).Created > 0")),
            Leases("A_renewal_reports_lost_if_the_key_was_deleted_and_recreated")),
        new(new("a key that is gone is a leader that is gone", "somebody deleted it, and its holder still trusts",
                new Edit(
                    Store + "Client/EtcdLease.cs",
                    "answer.Content.TTL >= 0",
                    "answer.Content.TTL > long.MaxValue - 1")),
            Leases("After_the_leader_key_is_deleted_the_next_candidate_waits_out_the_trust_window")),
        new(new("a lease in its last second is gone", "its TTL is 0, and its holder still trusts",
                new Edit(Store + "Client/EtcdLease.cs", "answer.Content.TTL >= 0", "answer.Content.TTL > 0")),
            Leases("After_the_leader_key_is_deleted_the_next_candidate_waits_out_the_trust_window")),
        new(
            new(
                "a lease as the server likes it",
                "etcd grants 2 s for 1 s, and a dead leader is followed a lease later than was asked for",
                    new Edit(Store + "Client/EtcdLease.cs", "if (granted.TTL <= wanted.TTL)", "if (granted.TTL > 0)")),
            Leases("A_lease_duration_below_the_server_minimum_fails_with_an_error_that_names_the_minimum")),
        new(new("an empty seat is a free one", "a wiped server hands out a seat that somebody trusts in",
                new Edit(Store + "Waiting/QueueHead.cs", "is { } until)", "is { } until && until < 0)")),
            Loses("After_a_data_loss_tokens_increase_and_a_candidate_waits_out_the_lease_it_observed")),
        new(new("whoever is better goes ahead", "a foreign candidate, which knows no priority, waits for ever",
                new Edit(Store + "Waiting/QueueHead.cs", ".TakeWhile(p => p.Candidate is not null)", "")),
            Lines("A_candidate_does_not_yield_to_a_higher_priority_one_behind_an_external_candidate")),
        new(new("whoever came first leads", "priorities count for nothing in the line",
                new Edit(
                    Store + "Waiting/QueueHead.cs",
                    "p.Priority > candidacy.Priority)",
                    "p.Priority > int.MaxValue - 1)")),
            Conforms("Each_release_grants_the_lease_only_to_the_waiter_with_the_highest_priority")),
        new(new("a keep-alive proves itself", "a stuck member that was etcd's leader answers it, and the lease ends",
                new Edit(Store + "Client/EtcdLease.cs", "then.RaftTerm >= now.RaftTerm", "then.RaftTerm > 0")),
            new Fact(
                typeof(ConcurrentKeepAliveTests),
                "A_concurrent_keep_alive_is_valid_only_from_the_same_member_in_a_current_raft_term")),
        new(new("everybody watches the leader", "a vacancy makes every node rush at once",
                new Edit(
                    Store + "Waiting/EtcdQueueEntry.cs", "look.Line.LastOrDefault(p", "look.Line.FirstOrDefault(p")),
            Lines("A_release_wakes_only_the_next_candidate")),
        new(new("waiters keep their leases as leaders do", "five requests a lease of each idle follower",
                new Edit(
                    Store + "Waiting/EtcdQueueEntry.cs",
                    "candidacy.LeaseDuration * 0.6",
                    "candidacy.LeaseDuration * 0.2")),
            Idles("An_idle_follower_sends_at_most_three_requests_per_lease_duration_including_heartbeats")),
        new(new("trust from before the wait", "the anchor is the keep-alive of a waiter",
                new Edit(
                    Store + "Waiting/EtcdQueueEntry.cs",
                    "_keptAt = keptAt ?? throw LeaseLost();",
                    "_ = keptAt ?? throw LeaseLost();")),
            Conforms("A_waiters_grant_is_anchored_after_the_previous_leaders_release")),
        new(new("a token that forgets what was seen", "a restored server gives an old number again",
                new Edit(Store + "Waiting/EtcdQueueEntry.cs", "candidacy.HighestToken, calls", "0, calls")),
            Conforms("A_token_exceeds_the_highest_token_the_candidate_has_seen_and_so_do_later_tokens")),
        new(new("a name is a place", "who stood there and stands there anew has given up what was named",
                new Edit(Store + "Leading/Handover.cs", "\n        .IfCreated(named.Key, named.Created)", "")),
            Names("A_handover_fails_if_the_term_has_ended_or_the_successor_key_was_recreated")),
        new(new("a term that is over names the next", "its leader was frozen, and another leads",
                new Edit(
                    Store + "Leading/Handover.cs",
                    "\n        .IfValue(EtcdKeys.Term(election), record.ToString())\n        .IfCreated(named",
                    "\n        .IfCreated(named")),
            Names("A_handover_fails_if_the_term_has_ended_or_the_successor_key_was_recreated")),
        new(new("a leader without its key names the next", "who stands first in the line takes the seat as well",
                new Edit(
                    Store + "Leading/Handover.cs",
                    "\n        .IfCreated(record.Key, record.Created)\n        .IfValue(EtcdKeys.Term(election), " +
                    "record.ToString())\n        .IfCreated(named",
                    "\n        .IfValue(EtcdKeys.Term(election), record.ToString())\n        .IfCreated(named")),
            Names("A_handover_fails_if_the_leader_key_was_deleted")),
        new(new("whoever is known to be best is best", "a better one came that the leader was not told of",
                new Edit(Store + "Leading/Handover.cs", "\n        .IfNoneAfter(EtcdKeys.Line(election), seenIn)", "")),
            Names("A_handover_does_not_skip_a_higher_priority_candidate_that_the_leader_has_not_seen")),
        new(new("a token from somebody who forgot", "who is named has seen a higher one",
                new Edit(
                    Store + "Waiting/EtcdQueueEntry.cs", "look.Term!.Token > candidacy.HighestTokenOfOthers && ", "")),
            Names("A_successor_that_has_seen_a_higher_token_acquires_a_term_above_it")),
        new(new("who is named need not wait", "of a term from before a loss of the data only it knows",
                new Edit(Store + "Waiting/EtcdQueueEntry.cs", " && _first.LostUntil(look.Term) is null", "")),
            Names("A_successor_still_waits_out_the_trust_window_of_a_term_that_the_server_lost")),
        new(new("last words about everything", "a job's state is overwritten by who led before",
                new Edit(Store + "EtcdStore.Ledger.cs", "!(isNote && newer.Follows(term))", "!newer.Follows(term)")),
            Names("After_a_handover_the_old_leader_can_write_only_its_note_until_the_successor_writes")),
        new(new("a release that says nothing", "who knew the term cannot tell its release from a loss",
                new Edit(Store + "Leading/Handover.cs", "Released = true", "Released = false")),
            Conforms("An_observer_receives_the_current_state_then_the_release_and_the_next_leader")),
        new(new("a fence without the holder", "over a wipe two terms of one number both write",
                new Edit(Store + "Records/Fence.cs", " || (Token == term.Token && Holder != term.Candidate)", "")),
            Conforms("A_write_with_the_current_token_from_a_different_candidate_is_rejected")),
        new(new("always the first endpoint", "one member that hangs is the end of the election",
                new Edit(
                    Store + "Client/EtcdClient.cs",
                    "(connection.Member + 1) % _options.Endpoints.Count",
                    "connection.Member")),
            Loses("The_next_endpoint_is_used_if_one_refuses_connections_or_hangs")),
        new(new("a token for ever", "etcd forgets them when it restarts, and after five minutes",
                new Edit(Store + "Client/EtcdSession.cs", "attempt < MaxAttempts &&", "attempt > MaxAttempts &&")),
            new Fact(typeof(ErrorTests), "Authentication_errors_are_reported_and_valid_credentials_survive_a_restart")),
    ];

    private static Fact Conforms(string method) => new(typeof(EtcdConformance), method);

    private static Fact Leases(string method) => new(typeof(LeaseTests), method);

    private static Fact Lines(string method) => new(typeof(QueueTests), method);

    private static Fact Names(string method) => new(typeof(DirectHandoverTests), method);

    private static Fact Loses(string method) => new(typeof(LossTests), method);

    private static Fact Idles(string method) => new(typeof(IdleTests), method);
}
