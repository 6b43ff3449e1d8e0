using AspireElection.Tests.Etcd;

namespace AspireElection.Tests.Mutants;

/// <summary>Common defects of etcd clients, applied to the etcd store.</summary>
internal static class EtcdMutants
{
    private const string HeldLease = "Etcd/Leading/HeldLease.cs";
    private const string Handover = "Etcd/Leading/Handover.cs";
    private const string EtcdLease = "Etcd/Client/EtcdLease.cs";
    private const string QueueHead = "Etcd/Waiting/QueueHead.cs";
    private const string QueueEntry = "Etcd/Waiting/EtcdQueueEntry.cs";

    public static IReadOnlyList<StoreMutant> All { get; } =
    [
        new(
            new(
                "a renewal checks only the etcd lease",
                "the leader key may have been deleted although its etcd lease is alive",
                new Edit(HeldLease, "response.KeyOf(0).Created == _record.Created", "response.SentAt > 0")),
            LeaseTest("A_renewal_reports_lost_if_the_leader_key_was_deleted_although_the_etcd_lease_exists")),
        new(
            new(
                "a renewal accepts any key with the same name",
                "the key may have been re-created, and other nodes may have led in between",
                new Edit(HeldLease, "response.KeyOf(0).Created == _record.Created", "response.KeyOf(0).Created > 0")),
            LeaseTest("A_renewal_reports_lost_if_the_leader_key_was_deleted_and_recreated")),
        new(
            new(
                "a deleted leader key counts as the end of the term",
                "the key was deleted externally, and its holder still trusts the lease",
                new Edit(EtcdLease, "response.Content.TTL >= 0", "response.Content.TTL > long.MaxValue - 1")),
            LeaseTest("After_the_leader_key_is_deleted_the_next_candidate_waits_out_the_trust_window")),
        new(
            new(
                "an etcd lease in its last second counts as expired",
                "its TTL is 0, but its holder still trusts it",
                new Edit(EtcdLease, "response.Content.TTL >= 0", "response.Content.TTL > 0")),
            LeaseTest("After_the_leader_key_is_deleted_the_next_candidate_waits_out_the_trust_window")),
        new(
            new(
                "a longer TTL than requested is accepted",
                "etcd grants 2 s for a request of 1 s, so failover takes one lease duration longer than configured",
                new Edit(EtcdLease, "granted.TTL <= request.TTL", "granted.TTL > 0")),
            LeaseTest("A_lease_duration_below_the_server_minimum_fails_with_an_error_that_names_the_minimum")),
        new(
            new(
                "a known term is ignored after a data loss",
                "the empty server grants a lease that another node still trusts",
                new Edit(QueueHead, "is { } until)", "is { } until && until < 0)")),
            LossTest("After_data_loss_fencing_tokens_increase_and_a_candidate_waits_out_the_lease_it_observed")),
        new(
            new(
                "a candidate yields to a higher priority behind an external candidate",
                "the external candidate does not support priorities and waits indefinitely",
                new Edit(QueueHead, ".TakeWhile(p => p.Candidate is not null)", "")),
            QueueTest("A_candidate_does_not_yield_to_a_higher_priority_one_queued_behind_an_etcdctl_candidate")),
        new(
            new(
                "the first candidate in the queue always leads",
                "priorities have no effect",
                new Edit(QueueHead, "p.Priority > candidacy.Priority", "p.Priority > int.MaxValue - 1")),
            ConformanceTest("Each_release_grants_the_lease_only_to_the_waiter_with_the_highest_priority")),
        new(
            new(
                "a keep-alive from an old Raft term is accepted",
                "a stalled former Raft leader acknowledges the keep-alive, and the etcd lease expires anyway",
                new Edit(
                    EtcdLease,
                    "keepAliveHeader.RaftTerm >= transactionHeader.RaftTerm",
                    "keepAliveHeader.RaftTerm > 0")),
            new DetectingTest(
                typeof(ConcurrentKeepAliveTests),
                "A_keep_alive_sent_with_a_transaction_is_valid_only_from_its_member_in_a_current_raft_term")),
        new(
            new(
                "every waiter watches the leader",
                "every waiter races for the lease as soon as it is free",
                new Edit(QueueEntry, "snapshot.Queue.LastOrDefault(p", "snapshot.Queue.FirstOrDefault(p")),
            QueueTest("A_release_wakes_only_the_next_candidate")),
        new(
            new(
                "waiters renew their etcd leases as often as leaders do",
                "each idle follower sends five requests per lease duration",
                new Edit(QueueEntry, "candidacy.LeaseDuration * 0.6", "candidacy.LeaseDuration * 0.2")),
            IdleTest("An_idle_follower_sends_at_most_three_requests_per_lease_duration_including_heartbeats")),
        new(
            new(
                "the grant is anchored before the wait",
                "the trust window starts at a keep-alive that the candidate sent while it was waiting",
                new Edit(QueueEntry, "_renewedAt = renewedAt ??", "_ = renewedAt ??")),
            ConformanceTest("A_waiters_lease_starts_after_the_previous_leaders_release")),
        new(
            new(
                "the token ignores the highest token that the candidate has seen",
                "a server that was restored from a backup reuses a token",
                new Edit(QueueEntry, "candidacy.HighestToken, client", "0, client")),
            ConformanceTest(
                "A_granted_fencing_token_and_all_later_ones_exceed_the_highest_that_the_candidate_has_seen")),
        new(
            new(
                "a handover identifies the successor's key only by its name",
                "a candidate that left the queue and rejoined has given up the entry that was designated",
                new Edit(Handover, ".IfCreated(successorTerm.Key, successorTerm.Created)", "")),
            HandoverTest("A_handover_fails_if_the_term_has_ended_or_the_successor_key_was_recreated")),
        new(
            new(
                "a term that has ended can designate a successor",
                "its leader was frozen, and another node leads now",
                new Edit(
                    Handover,
                    ".IfValue(EtcdKeys.Term(election), record.ToString()) .IfCreated(successorTerm",
                    ".IfCreated(successorTerm")),
            HandoverTest("A_handover_fails_if_the_term_has_ended_or_the_successor_key_was_recreated")),
        new(
            new(
                "a leader whose key was deleted can designate a successor",
                "the next candidate in the queue acquires the lease as well",
                new Edit(
                    Handover,
                    "queueRevision) => new Txn() .IfCreated(record.Key, record.Created)",
                    "queueRevision) => new Txn()")),
            HandoverTest("A_handover_fails_if_the_leader_key_was_deleted")),
        new(
            new(
                "a handover does not check that the queue is unchanged",
                "a higher-priority candidate may have joined before the leader was notified",
                new Edit(Handover, ".IfNoneModifiedAfter(EtcdKeys.Queue(election), queueRevision)", "")),
            HandoverTest("A_handover_does_not_skip_a_higher_priority_candidate_that_the_leader_has_not_seen")),
        new(
            new(
                "a successor accepts any token from its predecessor",
                "the successor may have seen a higher token",
                new Edit(QueueEntry, "term.Token > candidacy.HighestTokenOfOthers &&", "")),
            HandoverTest("A_successor_that_has_seen_a_higher_fencing_token_acquires_a_term_with_a_token_above_it")),
        new(
            new(
                "a designated successor does not wait for a lost term",
                "only the successor may know of a term from before a data loss",
                new Edit(QueueEntry, "&& _head.LostUntil(term) is null", "")),
            HandoverTest("A_successor_still_waits_out_the_trust_window_of_a_term_that_the_server_lost")),
        new(
            new(
                "the previous leader can write any key after a handover",
                "the previous leader overwrites the state of a job",
                new Edit("Etcd/EtcdStore.Ledger.cs", "!(isNote && newer.Follows(term))", "!newer.Follows(term)")),
            HandoverTest(
                "After_a_handover_the_old_leader_can_write_only_its_handover_note_until_the_successor_writes")),
        new(
            new(
                "a release is not recorded",
                "a node that observed the term cannot distinguish its release from a loss",
                new Edit(Handover, "Released = true", "Released = false")),
            ConformanceTest("An_observer_receives_the_current_state_then_the_release_and_the_next_leader")),
        new(
            new(
                "the fence ignores the holder",
                "after a data loss, two terms with the same token can both write",
                new Edit("Etcd/Records/Fence.cs", "|| (Token == term.Token && Holder != term.Candidate)", "")),
            ConformanceTest("A_ledger_write_with_the_current_fencing_token_from_a_different_candidate_is_rejected")),
        new(
            new(
                "the client always uses the first endpoint",
                "one unresponsive member stops the election",
                new Edit(
                    "Etcd/Client/EtcdClient.cs",
                    "(connection.Member + 1) % _options.Endpoints.Count",
                    "connection.Member")),
            LossTest("The_next_endpoint_is_used_if_one_refuses_connections_or_hangs")),
        new(
            new(
                "the authentication token is never refreshed",
                "etcd discards tokens when it restarts, and after five minutes",
                new Edit("Etcd/Client/EtcdSession.cs", "attempt < MaxAttempts &&", "attempt > MaxAttempts &&")),
            new DetectingTest(
                typeof(ErrorTests),
                "Authentication_errors_are_reported_and_valid_credentials_survive_a_restart")),
    ];

    private static DetectingTest ConformanceTest(string method) => new(typeof(EtcdConformance), method);

    private static DetectingTest LeaseTest(string method) => new(typeof(LeaseTests), method);

    private static DetectingTest QueueTest(string method) => new(typeof(QueueTests), method);

    private static DetectingTest HandoverTest(string method) => new(typeof(DirectHandoverTests), method);

    private static DetectingTest LossTest(string method) => new(typeof(LossTests), method);

    private static DetectingTest IdleTest(string method) => new(typeof(IdleTests), method);
}
