using AspireElection.Stores.Tests.Postgres;
using AspireElection.Stores.Tests.Postgres.Many;
using AspireElection.Tests.Mistakes;

namespace AspireElection.Stores.Tests.Mistakes;

/// <summary>What other elections in PostgreSQL do, put into the statements of this one.</summary>
internal static class PostgresMistakes
{
    private const string Take = "Postgres/Sessions/TakeStatement.cs";
    private const string Session = "Postgres/Sessions/SeatSession.cs";
    private const string Held = "Postgres/Seats/HeldSeats.cs";
    private const string Ledger = "Postgres/PostgresLedger.cs";
    private const string OnDisk = "A_term_is_on_disk_before_it_counts_where_another_would_not_be_outlasted_or_have_its_number";

    private static readonly Fact CrashOfABackend = new(typeof(RecoveryTests), "After_the_crash_of_a_backend_a_term_is_waited_out", [false]);

    /// <summary>Those that show by nothing happening, which takes as long as the facts' own bounds.</summary>
    public static IReadOnlyList<StoreMistake> ThatHang { get; } =
    [
        new(new("a silent session is kept", "a frozen leader has no successor at all",
                new Edit(Take, "set_config('idle_session_timeout', $16, false)", "set_config('idle_session_timeout', '0', false)")),
            Sessions("A_silent_session_is_ended_by_the_server_after_the_lease")),
        new(new("a promotion goes unnoticed", "the promoted server has the row of the term and not its lock",
                new Edit(Take, "concat($15::text, mark) AS epoch", "left($15::text, 0) AS epoch")),
            new Fact(typeof(RecoveryTests), "After_a_promotion_a_term_is_waited_out")),
        new(new("a session that is silent beside others keeps its seat", "the renewals of others keep the seat of a candidate that has stopped",
                new Edit(Held, "_held.Values.Where(s => s.EndsAt <= now)", "_held.Values.Where(s => s.EndsAt < 0)")),
            new Fact(typeof(SharedSessionTests), "An_election_that_nobody_renews_runs_out_though_its_session_lives_on_with_another")),
    ];

    public static IReadOnlyList<StoreMistake> All { get; } =
    [
        new(new("no lock", "the row is all there is: who finds none leads, and so does the next",
                new Edit(Take, "                WHEN NOT pg_try_advisory_lock(seat_key) THEN 'busy'\n", "")),
            Conforms("Of_twenty_racing_candidates_one_is_granted_the_seat")),
        new(new("one lock for all schemas", "of two applications in one database the second never leads",
                new Edit("Postgres/Sessions/SeatKey.cs", "seat:{election}:{schema}", "seat:{election}:{schema.Length * 0}")),
            Rights("Elections_of_one_name_in_two_schemas_have_a_leader_each")),
        new(new("all rush at once", "priority decides nothing: a seat goes to whoever is quickest",
                new Edit(Take, "                WHEN better > CASE WHEN coalesce(last.token, 0) = freed THEN patience ELSE 0 END THEN 'better'\n", "")),
            Conforms("Each_release_wakes_one_waiter_the_best_by_priority")),
        new(new("waiting for a row", "one transaction of an operator keeps all seats of the session from their terms",
                new Edit(Take, "FOR UPDATE SKIP LOCKED", "FOR UPDATE")),
            new Fact(typeof(SharedSessionTests), "A_row_that_somebody_keeps_locked_holds_up_its_own_election_only")),
        new(new("no waiting out of a restart", "the lock is free 0.15 s after a crash, and the old leader still trusts in its lease",
                new Edit(Take, " THEN 'outlast'", " AND false THEN 'outlast'")),
            CrashOfABackend),
        new(new("a restart known by the postmaster alone", "after the crash of a backend the locks are gone and the postmaster's start is the same",
                new Edit(Take, "concat($15::text, mark) AS epoch", "$15::text AS epoch")),
            CrashOfABackend),
        new(new("a seat given back without a mark", "the next leader says that the one before was killed",
                new Edit("Postgres/Sessions/GiveBackStatement.cs", "CASE WHEN own.given THEN t.token ELSE t.released_token END", "t.released_token")),
            new Fact(typeof(GraceTests), "A_term_that_is_given_back_is_marked_for_who_comes_later")),
        new(new("a release is believed after a crash", "the term after it waited for no disk, and its leader still trusts in it",
                new Edit(Take, "(last.mark <> server.mark OR (", "((")),
            Recovers("A_term_whose_row_a_crash_took_is_waited_out_though_the_one_before_was_released", false)),
        new(new("no longer lease waits for the disk", "what a crash takes lasts for longer than what it leaves says",
                new Edit(Take, " AND lease_before >= $14", "")),
            Recovers(OnDisk, false)),
        new(new("no number waits for the disk", "where it is not the time, the next number may be the same",
                new Edit(Take, "token > greatest(before, seen) + 1 AND ", "")),
            Recovers(OnDisk, false)),
        new(new("a lease made longer waits for no disk", "as above, for the term under way",
                new Edit("Postgres/Sessions/SeatServer.cs", "CASE WHEN current_setting('synchronous_commit') = 'off' THEN set_config('synchronous_commit', 'local', true) END", "set_config('synchronous_commit', 'off', true)")),
            Recovers(OnDisk, false)),
        new(new("a heartbeat that any backend may answer", "behind a pooler somebody else's session is given the lock",
                new Edit(Session, "answered == backend", "answered > 0")),
            new Fact(typeof(PoolerTests), "A_heartbeat_that_another_backend_answers_means_that_the_seat_is_lost")),
        new(new("token from a counter alone", "a counter in a table begins at 1 again when the table is lost",
                new Edit(Take, ", (date_part('epoch', clock_timestamp()) * 1e6)::bigint)", ")")),
            Conforms("Tokens_grow_over_a_store_that_lost_its_data")),
        new(new("token not raised above the highest seen", "over a wipe only a candidate remembers",
                new Edit(Take, "before + 1, seen + 1, ", "before + 1, ")),
            Conforms("A_token_is_above_the_highest_that_the_candidate_has_seen_and_the_next_above_that")),
        new(new("a known term forgotten over a wipe", "an emptied database hands out a seat that somebody still trusts in",
                new Edit(Take, "alive > coalesce(last.token, 0) OR (alive > 0 AND alive < born)", "false")),
            Conforms("A_seat_known_to_be_held_is_not_taken_before_its_end_from_a_store_that_lost_its_data")),
        new(new("a lost session says nothing of the leader", "it may have renewed until the server was gone",
                new Edit("Postgres/Seats/SeatLines.cs", "ForEach(BrokeOff)", "ForEach(line => Plan(line, 0))")),
            new Fact(typeof(FitnessTests), "Who_waited_waits_out_a_term_that_the_store_has_lost_from_the_moment_its_wait_broke_off", [true])),
        new(new("anchored before the wait", "trust is counted from a request that was sent before the seat was free",
                new Edit("Postgres/Seats/SeatTurns.cs", "lines.Grant(due[i], taken, anchor)", "lines.Grant(due[i], taken, anchor - clock.TimestampFrequency)")),
            Conforms("A_grant_after_waiting_is_anchored_after_the_release")),
        new(new("a term known by its node only", "an old term of a node renews the newer one, and frees its seat",
                new Edit(Held, "return _held.GetValueOrDefault(term);", "return _held.Values.FirstOrDefault(s => s.Term.Candidate == term.Candidate && s.Term.Election == term.Election);")),
            Conforms("An_older_term_of_the_same_candidate_can_neither_renew_nor_release_the_newer")),
        new(new("a seat is seen held while its row stands", "the row of a killed leader stays: a dashboard shows it for ever",
                new Edit("Postgres/Observing/SeatQuery.cs", "row.GetBoolean(8) && !released", "!released")),
            new Fact(typeof(ObservationTests), "A_leader_whose_session_is_gone_is_not_seen_any_more")),
        new(new("a ledger without a fence", "a past leader has the last word",
                new Edit(Ledger, "                WHERE f.token < excluded.token\n                OR (f.token, f.node_id, f.incarnation) = (excluded.token, excluded.node_id, excluded.incarnation)\n", "")),
            Conforms("An_older_term_is_refused_once_a_newer_has_written_and_changes_nothing")),
        new(new("a fence without the holder", "over a wipe two terms of one number both write",
                new Edit(Ledger, "WHERE f.token < excluded.token\n", "WHERE f.token <= excluded.token\n")),
            Conforms("An_equal_token_of_another_holder_is_refused")),
    ];

    private static Fact Conforms(string method) => new(typeof(PostgresConformance), method);

    private static Fact Recovers(string method, params object[] values) => new(typeof(RecoveryTests), method, values);

    private static Fact Rights(string method) => new(typeof(RightsTests), method);

    private static Fact Sessions(string method) => new(typeof(SessionTests), method);
}
