using AspireElection.Stores.Tests.Postgres;
using AspireElection.Stores.Tests.Postgres.SharedSessions;
using AspireElection.Tests.Mutants;

namespace AspireElection.Stores.Tests.Mutants;

/// <summary>What other elections in PostgreSQL do, put into the statements of this one.</summary>
internal static class PostgresMistakes
{
    private const string Take = "Postgres/Sessions/AcquireStatement.cs";
    private const string Session = "Postgres/Sessions/LeaseSession.cs";
    private const string Held = "Postgres/Leases/HeldLeases.cs";
    private const string Ledger = "Postgres/PostgresLedger.cs";
    private const string OnDisk =
        "A_term_is_flushed_to_disk_only_if_a_crash_could_lose_its_duration_or_reuse_its_token";

    private static readonly Fact CrashOfABackend =
        new(typeof(RecoveryTests), "After_a_backend_crash_the_next_term_waits_for_the_lease_to_expire", [false]);

    /// <summary>Those that show by nothing happening, which takes as long as the facts' own bounds.</summary>
    public static IReadOnlyList<StoreMistake> ThatHang { get; } =
    [
        new(new("a silent session is kept", "a frozen leader has no successor at all",
                new Edit(
                    Take,
                    "set_config('idle_session_timeout', $16, false)",
                    "set_config('idle_session_timeout', '0', false)")),
            Sessions("The_server_ends_an_unresponsive_session_after_the_lease_duration")),
        new(new("a promotion goes unnoticed", "the promoted server has the row of the term and not its lock",
                new Edit(Take, "concat($15::text, mark) AS epoch", "left($15::text, 0) AS epoch")),
            new Fact(typeof(RecoveryTests), "After_a_promotion_the_next_term_waits_for_the_lease_to_expire")),
        new(
            new(
                "a session that is silent beside others keeps its seat",
                "the renewals of others keep the seat of a candidate that has stopped",
                    new Edit(
                        Held, "_held.Values.Where(s => s.EndsAt <= now)", "_held.Values.Where(s => s.EndsAt < 0)")),
            new Fact(
                typeof(SharedSessionTests),
                "An_unrenewed_lease_expires_although_another_election_keeps_its_session_alive")),
    ];

    public static IReadOnlyList<StoreMistake> All { get; } =
    [
        new(new("no lock", "the row is all there is: who finds none leads, and so does the next",
                new Edit(Take, "                WHEN NOT pg_try_advisory_lock(seat_key) THEN 'busy'\n", "")),
            Conforms("Exactly_one_of_twenty_racing_candidates_acquires_the_lease")),
        new(new("one lock for all schemas", "of two applications in one database the second never leads",
                new Edit(
                    "Postgres/Sessions/AdvisoryLockKeys.cs",
                    "seat:{election}:{schema}",
                    "seat:{election}:{schema.Length * 0}")),
            Rights("Elections_with_the_same_name_in_two_schemas_each_have_a_leader")),
        new(new("all rush at once", "priority decides nothing: a seat goes to whoever is quickest",
                new Edit(
                    Take,
                    "                WHEN better > CASE WHEN coalesce(last.token, 0) = freed THEN patience ELSE 0 " +
                    "END THEN 'better'\n",
                    "")),
            Conforms("Each_release_grants_the_lease_only_to_the_waiter_with_the_highest_priority")),
        new(new("waiting for a row", "one transaction of an operator keeps all seats of the session from their terms",
                new Edit(Take, "FOR UPDATE SKIP LOCKED", "FOR UPDATE")),
            new Fact(typeof(SharedSessionTests), "A_locked_row_delays_the_acquisition_only_in_its_own_election")),
        new(
            new(
                "no waiting out of a restart",
                "the lock is free 0.15 s after a crash, and the old leader still trusts in its lease",
                    new Edit(Take, " THEN 'outlast'", " AND false THEN 'outlast'")),
            CrashOfABackend),
        new(
            new(
                "a restart known by the postmaster alone",
                "after the crash of a backend the locks are gone and the postmaster's start is the same",
                    new Edit(Take, "concat($15::text, mark) AS epoch", "$15::text AS epoch")),
            CrashOfABackend),
        new(new("a seat given back without a mark", "the next leader says that the one before was killed",
                new Edit(
                    "Postgres/Sessions/ReleaseStatement.cs",
                    "CASE WHEN own.given THEN t.token ELSE t.released_token END",
                    "t.released_token")),
            new Fact(typeof(GraceTests), "A_later_candidate_sees_that_the_previous_term_was_released")),
        new(
            new(
                "a release is believed after a crash",
                "the term after it waited for no disk, and its leader still trusts in it",
                    new Edit(Take, "(last.mark <> server.mark OR (", "((")),
            Recovers("A_term_that_was_lost_in_a_crash_must_expire_even_if_the_previous_term_was_released", false)),
        new(new("no longer lease waits for the disk", "what a crash takes lasts for longer than what it leaves says",
                new Edit(Take, " AND lease_before >= $14", "")),
            Recovers(OnDisk, false)),
        new(new("no number waits for the disk", "where it is not the time, the next number may be the same",
                new Edit(Take, "token > greatest(before, seen) + 1 AND ", "")),
            Recovers(OnDisk, false)),
        new(new("a lease made longer waits for no disk", "as above, for the term under way",
                new Edit(
                    "Postgres/Sessions/LeaseServer.cs",
                    "CASE WHEN current_setting('synchronous_commit') = 'off' THEN set_config('synchronous_commit', " +
                    "'local', true) END",
                    "set_config('synchronous_commit', 'off', true)")),
            Recovers(OnDisk, false)),
        new(new("a heartbeat that any backend may answer", "behind a pooler somebody else's session is given the lock",
                new Edit(Session, "answered == backend", "answered > 0")),
            new Fact(typeof(PoolerTests), "The_lease_is_lost_if_a_different_backend_responds_to_the_heartbeat")),
        new(new("token from a counter alone", "a counter in a table begins at 1 again when the table is lost",
                new Edit(Take, ", (date_part('epoch', clock_timestamp()) * 1e6)::bigint)", ")")),
            Conforms("Tokens_keep_increasing_after_the_store_loses_its_data")),
        new(new("token not raised above the highest seen", "over a wipe only a candidate remembers",
                new Edit(Take, "before + 1, seen + 1, ", "before + 1, ")),
            Conforms("A_token_exceeds_the_highest_token_the_candidate_has_seen_and_so_do_later_tokens")),
        new(
            new(
                "a known term forgotten over a wipe",
                "an emptied database hands out a seat that somebody still trusts in",
                    new Edit(Take, "alive > coalesce(last.token, 0) OR (alive > 0 AND alive < born)", "false")),
            Conforms("After_a_data_loss_a_candidate_waits_until_the_lease_that_it_observed_expires")),
        new(new("a lost session says nothing of the leader", "it may have renewed until the server was gone",
                new Edit("Postgres/Leases/LeaseQueues.cs", "ForEach(BrokeOff)", "ForEach(line => Plan(line, 0))")),
            new Fact(
                typeof(SharedStoreTests),
                "A_waiter_waits_one_lease_duration_from_its_interrupted_wait_if_the_store_lost_the_term",
                [true])),
        new(new("anchored before the wait", "trust is counted from a request that was sent before the seat was free",
                new Edit(
                    "Postgres/Leases/SessionWorker.cs",
                    "lines.Grant(due[i], taken, anchor)",
                    "lines.Grant(due[i], taken, anchor - clock.TimestampFrequency)")),
            Conforms("A_waiters_grant_is_anchored_after_the_previous_leaders_release")),
        new(new("a term known by its node only", "an old term of a node renews the newer one, and frees its seat",
                new Edit(
                    Held,
                    "return _held.GetValueOrDefault(term);",
                    "return _held.Values.FirstOrDefault(s => s.Term.Candidate == term.Candidate && s.Term.Election " +
                    "== term.Election);")),
            Conforms("An_older_term_cannot_renew_or_release_a_newer_term_of_the_same_candidate")),
        new(
            new(
                "a seat is seen held while its row stands",
                "the row of a killed leader stays: a dashboard shows it for ever",
                    new Edit("Postgres/Observing/LeaseQuery.cs", "row.GetBoolean(8) && !released", "!released")),
            new Fact(typeof(ObservationTests), "A_leader_whose_session_has_ended_is_no_longer_reported_to_observers")),
        new(new("a ledger without a fence", "a past leader has the last word",
                new Edit(
                    Ledger,
                    "                WHERE f.token < excluded.token\n                OR (f.token, f.node_id, " +
                    "f.incarnation) = (excluded.token, excluded.node_id, excluded.incarnation)\n",
                    "")),
            Conforms("Writes_of_an_older_term_are_rejected_without_effect_once_a_newer_term_has_written")),
        new(new("a fence without the holder", "over a wipe two terms of one number both write",
                new Edit(Ledger, "WHERE f.token < excluded.token\n", "WHERE f.token <= excluded.token\n")),
            Conforms("A_write_with_the_current_token_from_a_different_candidate_is_rejected")),
    ];

    private static Fact Conforms(string method) => new(typeof(PostgresConformance), method);

    private static Fact Recovers(string method, params object[] values) => new(typeof(RecoveryTests), method, values);

    private static Fact Rights(string method) => new(typeof(PermissionTests), method);

    private static Fact Sessions(string method) => new(typeof(SessionTests), method);
}
