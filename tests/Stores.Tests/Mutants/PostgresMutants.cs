using AspireElection.Tests.Postgres;
using AspireElection.Tests.Postgres.SharedSessions;

namespace AspireElection.Tests.Mutants;

/// <summary>Defects found in other PostgreSQL leader elections, applied to the PostgreSQL store.</summary>
internal static class PostgresMutants
{
    private const string Acquire = "Postgres/Sessions/AcquireStatement.cs";
    private const string HeldLeases = "Postgres/Leases/HeldLeases.cs";
    private const string Ledger = "Postgres/PostgresLedger.cs";
    private const string FlushTestName =
        "A_term_is_flushed_to_disk_only_if_a_crash_could_lose_its_duration_or_reuse_its_token";

    private static readonly DetectingTest BackendCrashTest =
        new(typeof(RecoveryTests), "After_a_backend_crash_the_next_term_waits_for_the_lease_to_expire", [true]);

    /// <summary>The mutants that make a test hang, and so are detected only when its timeout expires.</summary>
    public static IReadOnlyList<StoreMutant> Hanging { get; } =
    [
        new(
            new(
                "an unresponsive session is never ended",
                "a frozen leader is never replaced",
                new Edit(
                    Acquire,
                    "set_config('idle_session_timeout', {MaxLeaseMs}, false)",
                    "set_config('idle_session_timeout', '0', false)")),
            SessionTest("The_server_ends_an_unresponsive_session_after_the_lease_duration")),
        new(
            new(
                "a vacated term must still expire",
                "a leader that has noticed the end of its session cannot hand over",
                new Edit(Acquire, "AND backend_pid <> 0", "")),
            DisconnectTest(
                "A_leader_whose_session_ended_hands_over_when_its_work_has_ended_and_logs_no_second_leader")),
        new(
            new(
                "a promotion is not detected",
                "the promoted server has the term's row but not its lock",
                new Edit(Acquire, "concat({ServerStart}::text, mark)", "left({ServerStart}::text, 0)")),
            new DetectingTest(
                typeof(RecoveryTests),
                "After_a_standby_promotion_the_next_term_waits_even_for_a_released_lease_to_expire")),
        new(
            new(
                "an unrenewed lease on a shared session never expires",
                "renewals in other elections keep the lease of a stopped candidate alive",
                new Edit(HeldLeases, "s.ExpiresAt <= now", "s.ExpiresAt < 0")),
            new DetectingTest(
                typeof(SharedSessionTests),
                "An_unrenewed_lease_expires_although_another_election_keeps_its_session_alive")),
    ];

    /// <summary>All mutants other than <see cref="Hanging"/>.</summary>
    public static IReadOnlyList<StoreMutant> All { get; } =
    [
        new(
            new(
                "no advisory lock is acquired",
                "only the row protects the lease, so every candidate that finds no row becomes the leader",
                new Edit(Acquire, "WHEN NOT pg_try_advisory_lock(lease_key) THEN 'busy'", "")),
            ConformanceTest("Exactly_one_of_twenty_racing_candidates_acquires_the_lease")),
        new(
            new(
                "all schemas share one lock",
                "if two applications use one database, the second never has a leader",
                new Edit(
                    "Postgres/Sessions/AdvisoryLockKeys.cs",
                    "seat:{election}:{schema}",
                    "seat:{election}:{schema.Length * 0}")),
            PermissionTest("Elections_with_the_same_name_in_two_schemas_each_have_a_leader")),
        new(
            new(
                "waiters do not yield to a higher priority",
                "the fastest candidate acquires the lease, whatever its priority",
                new Edit(Acquire, "THEN 'better'", "AND false THEN 'better'")),
            ConformanceTest("Each_release_grants_the_lease_only_to_the_waiter_with_the_highest_priority")),
        new(
            new(
                "an acquisition waits for a locked row",
                "one operator transaction blocks every election on the session",
                new Edit(Acquire, "FOR UPDATE SKIP LOCKED", "FOR UPDATE")),
            new DetectingTest(
                typeof(SharedSessionTests),
                "A_row_that_stays_locked_is_reported_and_never_blocks_the_session")),
        new(
            new(
                "a candidate does not wait for the lease to expire after a restart",
                "the lock is free 0.15 s after a crash, while the old leader still trusts its lease",
                new Edit(Acquire, "THEN 'outlast'", "AND false THEN 'outlast'")),
            BackendCrashTest),
        new(
            new(
                "a restart is detected only from the postmaster's start time",
                "a backend crash drops the locks but does not change that time",
                new Edit(Acquire, "concat({ServerStart}::text, mark) AS epoch", "{ServerStart}::text AS epoch")),
            BackendCrashTest),
        new(
            new(
                "a lease ends with its session",
                "a partitioned leader keeps working beside its successor",
                new Edit(Acquire, "THEN 'unexpired'", "AND false THEN 'unexpired'")),
            DisconnectTest("A_successor_waits_only_for_the_rest_of_the_lease_of_an_ended_session")),
        new(
            new(
                "a heartbeat records no renewal",
                "a successor counts the lease from the start of the term",
                new Edit("Postgres/Sessions/LeaseSession.cs", "\"pg_backend_pid() = $2\"", "\"false\"")),
            DisconnectTest("A_lease_counts_from_its_last_renewal_after_its_session_has_ended")),
        new(
            new(
                "another server is trusted to have the last renewal",
                "a failover loses a renewal on which a partitioned leader relies",
                new Edit(Acquire, "ELSE 2 * lease_ms END", "ELSE lease_ms END")),
            DisconnectTest("A_server_that_hides_a_failover_is_not_trusted_to_have_the_last_renewal")),
        new(
            new(
                "a step of the server's clock is trusted",
                "the last renewal of a partitioned leader appears to have expired",
                new Edit(Acquire, "backend, trustedTime);", "backend, long.MaxValue);")),
            DisconnectTest("A_follower_does_not_shorten_a_lease_after_the_servers_clock_has_stepped_forward")),
        new(
            new(
                "any term is vacated",
                "a late release of an old term ends the wait for a newer one",
                new Edit(
                    "Postgres/Sessions/VacateStatement.cs",
                    "AND (token, node_id, incarnation) = (ended.token, ended.node, ended.incarnation)",
                    "")),
            DisconnectTest("A_late_release_of_an_old_term_does_not_end_the_wait_for_a_newer_one")),
        new(
            new(
                "a release is not recorded",
                "the next leader reports that its predecessor was killed",
                new Edit(
                    "Postgres/Sessions/ReleaseStatement.cs",
                    "CASE WHEN own.given THEN t.token ELSE t.released_token END",
                    "t.released_token")),
            new DetectingTest(typeof(GraceTests), "A_later_candidate_sees_that_the_previous_term_was_released")),
        new(
            new(
                "a recorded release is trusted after a crash",
                "the crash may have lost a later, unflushed term whose leader still trusts its lease",
                new Edit(Acquire, "(last.mark <> server.mark OR ", "(")),
            RecoveryTest("A_term_that_was_lost_in_a_crash_must_expire_even_if_the_previous_term_was_released", false)),
        new(
            new(
                "a term with a longer lease duration is not flushed to disk",
                "a term that is lost in a crash outlasts the duration in the surviving row",
                new Edit(Acquire, "AND lease_before >= {LeaseMs}", "")),
            RecoveryTest(FlushTestName, false)),
        new(
            new(
                "a token that is not a timestamp is not flushed to disk",
                "the next term after a crash may get the same token",
                new Edit(Acquire, "token > greatest(before, highest_token) + 1 AND", "")),
            RecoveryTest(FlushTestName, false)),
        new(
            new(
                "an increased lease duration is not flushed to disk",
                "after a crash, the current term outlasts the duration in the surviving row",
                new Edit(
                    "Postgres/Sessions/LeaseServer.cs",
                    "CASE WHEN current_setting('synchronous_commit') = 'off' THEN set_config('synchronous_commit', " +
                    "'local', true) END",
                    "set_config('synchronous_commit', 'off', true)")),
            RecoveryTest(FlushTestName, false)),
        new(
            new(
                "any backend may respond to a heartbeat",
                "behind a pooler, another client gets the session that holds the lock",
                new Edit("Postgres/Sessions/LeaseSession.cs", "respondingBackend == backend", "respondingBackend > 0")),
            new DetectingTest(
                typeof(PoolerTests),
                "The_lease_is_lost_if_a_different_PostgreSQL_backend_responds_to_the_renewal")),
        new(
            new(
                "the token comes only from a counter",
                "a counter in a table restarts at 1 when the table is lost",
                new Edit(Acquire, ", (date_part('epoch', clock_timestamp()) * 1e6)::bigint)", ")")),
            ConformanceTest("Fencing_tokens_keep_increasing_after_the_store_loses_its_data")),
        new(
            new(
                "the token ignores the highest token that the candidate has seen",
                "after a data loss, only the candidates know that token",
                new Edit(Acquire, "before + 1, highest_token + 1,", "before + 1,")),
            ConformanceTest(
                "A_granted_fencing_token_and_all_later_ones_exceed_the_highest_that_the_candidate_has_seen")),
        new(
            new(
                "a known term is ignored after a data loss",
                "the empty database grants a lease that another node still trusts",
                new Edit(Acquire, "r => r.OldestTrustedTerm", "_ => 0L")),
            ConformanceTest("After_a_data_loss_a_candidate_waits_until_the_lease_that_it_observed_expires")),
        new(
            new(
                "waiters do not record that a lost session interrupted their wait",
                "the leader may have kept renewing until the server failed",
                new Edit(
                    "Postgres/Leases/LeaseQueues.cs",
                    "ForEach(OnSessionLost)",
                    "ForEach(queue => Schedule(queue, 0))")),
            new DetectingTest(
                typeof(SharedStoreTests),
                "If_the_store_lost_the_term_a_waiter_waits_one_lease_duration_after_its_lock_wait_was_aborted",
                [true])),
        new(
            new(
                "the grant is anchored before the wait",
                "the trust window starts at a request that was sent before the lease was free",
                new Edit(
                    "Postgres/Leases/SessionWorker.cs",
                    "queues.Grant(due[i], acquired, anchor)",
                    "queues.Grant(due[i], acquired, anchor - clock.TimestampFrequency)")),
            ConformanceTest("A_waiters_lease_starts_after_the_previous_leaders_release")),
        new(
            new(
                "a term is identified only by its candidate",
                "an old term of a node renews or releases the lease of its newer term",
                new Edit(
                    HeldLeases,
                    "_held.GetValueOrDefault(term)",
                    "_held.Values.FirstOrDefault(s => s.Term.Candidate == term.Candidate && s.Term.Election == " +
                    "term.Election)")),
            ConformanceTest("An_older_term_cannot_renew_or_release_a_newer_term_of_the_same_candidate")),
        new(
            new(
                "a lease is reported as held as long as its row exists",
                "the row of a killed leader remains, so observers show that leader indefinitely",
                new Edit("Postgres/Observing/LeaseQuery.cs", "remaining > TimeSpan.Zero && ", "")),
            new DetectingTest(
                typeof(ObservationTests),
                "A_leader_whose_session_has_ended_is_reported_to_observers_until_its_lease_expires")),
        new(
            new(
                "the ledger has no fence",
                "a former leader overwrites its successor's writes",
                new Edit(
                    Ledger,
                    "WHERE f.token < excluded.token OR (f.token, f.node_id, f.incarnation) = (excluded.token, " +
                    "excluded.node_id, excluded.incarnation)",
                    "")),
            ConformanceTest("Writes_of_an_older_term_are_rejected_without_effect_once_a_newer_term_has_written")),
        new(
            new(
                "the fence ignores the holder",
                "after a data loss, two terms with the same token can both write",
                new Edit(Ledger, "WHERE f.token < excluded.token", "WHERE f.token <= excluded.token")),
            ConformanceTest("A_ledger_write_with_the_current_fencing_token_from_a_different_candidate_is_rejected")),
    ];

    private static DetectingTest ConformanceTest(string method) => new(typeof(PostgresConformance), method);

    private static DetectingTest DisconnectTest(string method) => new(typeof(DisconnectTests), method);

    private static DetectingTest RecoveryTest(string method, params object[] values) =>
        new(typeof(RecoveryTests), method, values);

    private static DetectingTest PermissionTest(string method) => new(typeof(PermissionTests), method);

    private static DetectingTest SessionTest(string method) => new(typeof(SessionTests), method);
}
