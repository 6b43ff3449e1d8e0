namespace AspireElection.Tests.Mutants;

/// <summary>Defects in the election store that runs on compare-and-swap.</summary>
internal static class RecordMutants
{
    private const string Folder = "Core/Stores/Records/";
    private const string State = Folder + "Leases/LeaseState.cs";
    private const string Content = Folder + "Leases/LeaseContent.cs";
    private const string Lease = Folder + "Leases/RecordLease.cs";
    private const string Entry = Folder + "Leases/RecordQueueEntry.cs";
    private const string Schedule = Folder + "Leases/PollSchedule.cs";
    private const string Record = Folder + "Requests/SharedRecord.cs";
    private const string Ledger = Folder + "Ledgers/LedgerContent.cs";

    /// <summary>The mutants that a checker of the simulation must detect.</summary>
    public static IReadOnlyList<Mutant> Simulated { get; } =
    [
        new(
            "a follower counts the lease from its previous poll",
            "the leader may have renewed long after that poll",
            new Edit(State, "previous.SeenAt : view.ReceivedAt", "previous.SeenAt : previous.View.ReceivedAt")),
        new(
            "a renewal keeps the stamp",
            "followers count the lease from its acquisition",
            new Edit(Lease, "Stamp = _client.CreateId(),", string.Empty)),
        new(
            "an acquisition replaces whichever version is current",
            "the lease may have changed since it was seen to be free",
            new Edit(Lease, "TryWriteAsync(seen.View,", "TryWriteAsync(await _record.ReadAsync(timeout),")),
        new(
            "a conflict counts as a success",
            "two candidates both acquire the lease",
            new Edit(Record, "new(current.WriteId == envelope.WriteId, current)", "new(true, current)")),
        new(
            "a lower sequence number is always ignored",
            "a node never notices that the store was wiped",
            new Edit(Record, "ReferenceEquals(_latest, beforeRequest) ||", "_latest is null ||")),
        new(
            "trust window anchored at the grant's arrival",
            "followers may have seen the term before its holder",
            new Edit(Entry, "token), anchor)", "token), Clock.GetTimestamp())")),
        new(
            "a renewal ignores who holds the lease",
            "a former leader extends the current leader's lease",
            new Edit(
                Lease,
                "lease => lease.IsHeldUnder(term) ? lease with",
                "lease => lease.Term is not null ? lease with")),
        new(
            "the successor waits for its own reservation",
            "every handover takes a reservation longer",
            new Edit(Entry, "|| term.Successor?.Id == candidacy.Id", string.Empty)),
        new(
            "the next candidate polls as slowly as the others",
            "a handover takes up to a retry period",
            new Edit(Schedule, "0 => Min(PollPeriod, RetryPeriod),", "0 => RetryPeriod,")),
        new(
            "candidates wait twice for an expired lease",
            "the failover takes one lease duration longer than necessary",
            new Edit(
                State,
                "SeenAt + term.LeaseDuration.ToTicksOf(clock)",
                "SeenAt + (2 * term.LeaseDuration.ToTicksOf(clock))")),
        new(
            "a data loss is not noticed",
            "the lost lease may have been renewed since the last poll",
            new Edit(State, "before is null || view.Content.Remembers(before.Token)", "true")),
    ];

    /// <summary>The mutants that need a precise order of events, each with the test that sets it up.</summary>
    public static IReadOnlyList<TestedMutant> Tested { get; } =
    [
        new(
            new(
                "every write restarts the lease",
                "candidates that join keep a dead leader's lease alive",
                new Edit(State, "view.Content.Term?.Stamp == before?.Stamp", "view.Version == previous.View.Version")),
            TestClass.RecordLeaseTests,
            "A_candidate_that_joins_the_queue_does_not_delay_a_failover"),
        new(
            new(
                "the token of a term is not compared",
                "a late release ends the holder's next term",
                new Edit(Content, "Term?.Token == term.Token &&", "Term is not null &&")),
            TestClass.RecordLeaseTests,
            "An_earlier_term_of_the_holder_can_neither_renew_nor_release"),
        new(
            new(
                "the incarnation of a term is not compared",
                "tokens can repeat after a data loss",
                new Edit(Content, "new CandidateId(NodeId, Incarnation) == id", "NodeId == id.NodeId")),
            TestClass.RecordLeaseTests,
            "Another_incarnation_with_the_same_token_cannot_renew"),
        new(
            new(
                "a released term still holds the lease",
                "its successor does not wait for it",
                new Edit(Content, "!Released &&", string.Empty)),
            TestClass.RecordLeaseTests,
            "A_released_term_cannot_be_renewed"),
        new(
            new(
                "the last response to arrive is the newest",
                "an outdated term looks like a data loss",
                new Edit(Record, "view.Sequence >= _latest!.Sequence", "true")),
            TestClass.RecordLeaseTests,
            "A_response_that_was_overtaken_is_not_mistaken_for_a_data_loss"),
        new(
            new(
                "known terms are ignored",
                "a wiped store grants the lease during a known trust window",
                new Edit(Entry, "candidacy.LostUntil(Clock, state.Lease.Remembers)", "long.MinValue")),
            TestClass.RecordLeaseTests,
            "After_a_wipe_a_candidate_waits_for_a_term_that_only_it_knows"),
        new(
            new(
                "a term seen during the acquisition is ignored",
                "a delayed write succeeds on a wiped store during that term's trust window",
                new Edit(Entry, "candidacy.LostUntil(Clock, content.Remembers)", "long.MinValue")),
            TestClass.RecordLeaseTests,
            "A_write_delayed_past_a_wipe_does_not_overlap_a_term_seen_meanwhile"),
        new(
            new(
                "a token seen during the acquisition is ignored",
                "a delayed write succeeds on a wiped store with a lower token",
                new Edit(Entry, " || candidacy.HighestTokenOfOthers > token", "")),
            TestClass.RecordLeaseTests,
            "A_write_delayed_past_a_wipe_gets_a_token_above_one_seen_meanwhile"),
        new(
            new(
                "a lost lease is counted from its last known renewal",
                "a later renewal may have been lost too",
                new Edit(State, "var until = view.ReceivedAt +", "var until = previous.SeenAt +")),
            TestClass.RecordLeaseTests,
            "After_a_wipe_a_follower_waits_for_a_renewal_that_it_has_not_seen"),
        new(
            new(
                "the holder waits for its own lost lease",
                "a wipe leaves the election without a leader for a lease duration",
                new Edit(State, "isExact ? before : null", "null")),
            TestClass.RecordLeaseTests,
            "After_a_wipe_the_holder_acquires_the_lease_again_immediately"),
        new(
            new(
                "a former holder never waits after a data loss",
                "another node may have acquired its expired lease",
                new Edit(State, "isExact ? before : null", "before")),
            TestClass.RecordLeaseTests,
            "After_a_wipe_a_holder_whose_lease_had_expired_waits"),
        new(
            new(
                "the stored token is ignored",
                "a node with a slow clock lowers the token",
                new Edit(Entry, "Next(seen.HighestToken,", "Next(0,")),
            TestClass.RecordLeaseTests,
            "A_token_exceeds_the_stored_one_if_the_clock_is_behind"),
        new(
            new(
                "a lost token is forgotten",
                "a node with a slow clock lowers the token after a wipe",
                new Edit(State, "previous?.HighestToken ?? 0", "0")),
            TestClass.RecordLeaseTests,
            "After_a_wipe_a_token_exceeds_a_released_one_if_the_clock_is_behind"),
        new(
            new(
                "the candidate's highest token is ignored",
                "it may come from another store instance",
                new Edit(Entry, "candidacy.HighestToken,", "0,")),
            TestClass.RecordLeaseTests,
            "A_token_exceeds_one_that_only_the_candidate_knows"),
        new(
            new(
                "the time is not part of the token",
                "tokens restart at 1 after a wipe",
                new Edit(Entry, "client.Time.Microseconds", "0")),
            TestClass.RecordLeaseTests,
            "After_a_wipe_a_new_node_derives_its_token_from_the_server_time"),
        new(
            new(
                "a failed write is not looked for",
                "the caller's retry appends the entry twice",
                new Edit(Record, "found.WriteId == envelope.WriteId", "false")),
            TestClass.RecordRequestTests,
            "An_append_whose_reply_is_lost_succeeds_and_is_stored_once"),
        new(
            new(
                "any record confirms a failed write",
                "a lost write is acknowledged",
                new Edit(Record, "found.WriteId == envelope.WriteId", "true")),
            TestClass.RecordRequestTests,
            "An_append_whose_request_is_lost_fails"),
        new(
            new(
                "a conflict with the write itself is retried",
                "a repeated request appends the entry twice",
                new Edit(Record, "new(current.WriteId == envelope.WriteId, current)", "new(false, current)")),
            TestClass.RecordRequestTests,
            "An_append_that_the_driver_repeats_is_stored_once"),
        new(
            new(
                "the ledger accepts an older token",
                "a former leader overwrites its successor's data",
                new Edit(Ledger, "Token > term.Token ||", string.Empty)),
            TestClass.RecordLedgerTests,
            "A_write_of_an_older_term_is_refused"),
        new(
            new(
                "the ledger accepts any holder of the token",
                "tokens can repeat after a data loss",
                new Edit(Ledger, "new CandidateId(NodeId, Incarnation) != term.Candidate", "false")),
            TestClass.RecordLedgerTests,
            "A_write_of_another_holder_of_the_same_token_is_refused"),
        new(
            new(
                "a conflicting write is repeated unchanged",
                "the fence is not checked against the newer record",
                new Edit(
                    Record,
                    "timeout, mode == UpdateMode.Owner);",
                    "timeout, mode == UpdateMode.Owner); " +
                    "if (!isWritten) (isWritten, view) = await TryWriteAsync(view, content, timeout);")),
            TestClass.RecordLedgerTests,
            "A_write_that_a_newer_term_overtakes_is_refused"),
        new(
            new(
                "a new term does not fence the separate entries",
                "a former leader changes a job's state after its successor has read it",
                new Edit(Folder + "Ledgers/RecordLedger.cs", "Token == term.Token ? []", "Token >= 0 ? []")),
            TestClass.SeparateEntryTests,
            "A_write_in_flight_is_refused_once_a_newer_term_has_written_another_key"),
        new(
            new(
                "the queue is in order of arrival",
                "a handover skips the preferred candidate",
                new Edit(Content, "others.Count(other => Outranks(other, waiter))", "others.Count")),
            TestClass.RecordQueueTests,
            "The_queue_is_ordered_by_priority_and_node_ID"),
        new(
            new(
                "a release names no successor",
                "a newcomer overtakes the next candidate",
                new Edit(Content, "Successor = successor }", "Successor = null }")),
            TestClass.RecordQueueTests,
            "A_released_lease_is_reserved_for_a_successor_that_polls_late"),
        new(
            new(
                "a reservation is ignored",
                "a newcomer overtakes the next candidate",
                new Edit(Entry, "TimeSpan.Zero : _schedule.Reservation", "TimeSpan.Zero : TimeSpan.Zero")),
            TestClass.RecordQueueTests,
            "A_released_lease_is_reserved_for_a_successor_that_polls_late"),
        new(
            new(
                "a successor that missed its turn stays in the queue",
                "it delays every handover",
                new Edit(Entry, "&& waiter.Id != content.Term?.Successor?.Id", string.Empty)),
            TestClass.RecordQueueTests,
            "A_crashed_successor_delays_the_handover_once_by_its_reservation"),
        new(
            new(
                "a waiter that missed its turn stays in the queue",
                "it delays every failover",
                new Edit(Entry, ".Take(MaxPosition)", ".Take(0)")),
            TestClass.RecordQueueTests,
            "A_crashed_waiter_delays_a_failover_once_by_its_slot"),
        new(
            new(
                "a withdrawal keeps the reservation",
                "the others wait for a candidate that has left",
                new Edit(Content, "? rest.Release(stamp) : rest", "? rest : rest")),
            TestClass.RecordQueueTests,
            "A_canceled_successor_passes_its_reservation_on"),
        new(
            new(
                "a withdrawal does not wait for its write",
                "the lease is orphaned until it expires",
                new Edit(Entry, "await Task.WhenAny(_lastWrite ?? Task.CompletedTask);", string.Empty)),
            TestClass.RecordQueueTests,
            "A_canceled_campaign_releases_a_lease_that_was_in_flight"),
        new(
            new(
                "a withdrawal releases any term",
                "the candidate's next campaign may already lead",
                new Edit(Lease, "lease.Term?.Stamp == stamp", "lease.Term is { Released: false }")),
            TestClass.RecordQueueTests,
            "A_late_withdrawal_does_not_release_a_later_term_with_the_same_token"),
    ];
}
