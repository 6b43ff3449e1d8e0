namespace AspireElection.Tests.Mutants;

/// <summary>
/// Typical Raft defects that the tests must detect. The reasons cite the Raft paper and Ongaro's thesis.
/// </summary>
internal static class RaftMutants
{
    private const string Folder = "Quorum/Protocol/";
    private const string State = Folder + "RaftState.cs";
    private const string Elections = Folder + "RaftState.Elections.cs";
    private const string Leading = Folder + "RaftState.Leading.cs";
    private const string Following = Folder + "RaftState.Following.cs";
    private const string Replication = Folder + "RaftState.Replication.cs";
    private const string Transfer = Folder + "RaftState.Transfer.cs";
    private const string Releases = Folder + "RaftState.Releases.cs";
    private const string Promise = Folder + "Voting/LeasePromise.cs";
    private const string Log = Folder + "Persistence/RaftLog.cs";

    /// <summary>
    /// The mutants that random histories rarely detect, by name, each with a scenario test that detects it directly.
    /// </summary>
    public static IReadOnlyDictionary<string, (TestClass Tests, string Fact)> Scenarios { get; } =
        new Dictionary<string, (TestClass, string)>
        {
            ["the term is not persisted"] =
                (TestClass.VoteTests, "A_vote_survives_a_restart_and_is_persisted_before_it_is_sent"),
            ["the vote is not persisted"] =
                (TestClass.VoteTests, "A_vote_survives_a_restart_and_is_persisted_before_it_is_sent"),
            ["an earlier term's entry is committed by counting replicas"] = (
                TestClass.LogTests,
                "An_entry_from_an_earlier_term_is_not_committed_by_counting_replicas"),
            ["a late release frees a later lease"] = (
                TestClass.ReleaseNotificationTests,
                "A_late_release_does_not_end_a_later_lease"),
            ["first trust window anchored at the announcement"] =
                (
                    TestClass.LeaseTests,
                    "The_lease_starts_at_the_time_a_confirmed_heartbeat_round_was_sent"),
            ["a restarted voter votes immediately"] =
                (TestClass.LeaseTests, "A_restarted_voter_grants_no_vote_for_a_full_lease_duration"),
            ["the promise is not persisted"] =
                (TestClass.LeaseTests, "A_restarted_voter_grants_no_vote_for_a_full_lease_duration"),
            ["trust window anchored at the confirmation"] =
                (TestClass.LeaseTests, "A_heartbeat_round_is_confirmed_only_by_responses_to_that_round"),
            ["the released term is inferred from the request's term"] = (
                TestClass.TransferTests,
                "A_campaign_that_skips_terms_does_not_release_the_leases_of_those_terms"),
            ["a membership change does not wait for a lease"] = (
                TestClass.EligibilityTests,
                "A_membership_change_waits_until_the_previous_one_is_committed_and_confirmed_by_a_lease"),
            ["a shorter lease shortens the promise"] =
                (
                    TestClass.LeaseTests,
                    "A_shorter_lease_in_the_same_term_does_not_shorten_a_voters_promise_not_to_vote"),
            ["pre-votes from an earlier campaign count"] = (
                TestClass.VoteTests,
                "A_late_pre_vote_for_an_earlier_campaign_in_the_same_term_does_not_count"),
            ["a candidate does not repeat the release"] = (
                TestClass.ReleaseNotificationTests,
                "A_candidate_repeats_a_lost_release_notification"),
            ["an older term's release does not wake a bound peer"] = (
                TestClass.ReleaseNotificationTests,
                "The_release_of_an_older_term_lets_a_peer_that_still_honors_its_lease_campaign"),
            ["a restart forgets the release"] = (
                TestClass.ReleaseNotificationTests,
                "A_restarted_peer_learns_from_its_log_that_it_had_released_the_lease"),
            ["a release is resent for only 3 s"] = (
                TestClass.ReleaseNotificationTests,
                "A_release_notification_is_resent_until_a_disconnected_peer_reconnects"),
            ["a release is never resent"] = (
                TestClass.ReleaseNotificationTests,
                "A_lost_release_notification_is_resent_until_there_is_a_leader"),
            ["an unannounced term binds its voters"] = (
                TestClass.AbandonedTermTests,
                "A_term_lost_before_its_win_was_announced_does_not_keep_its_voters_from_voting_again"),
            ["a lost term is never released"] = (
                TestClass.AbandonedTermTests,
                "Voters_elect_no_new_leader_until_the_deposed_leader_releases_its_lost_term"),
            ["a rejection shortens the campaign"] = (
                TestClass.CampaignOrderTests,
                "A_rejection_does_not_shorten_the_wait_for_votes_in_flight"),
            ["writes extend the lease"] =
                (TestClass.LeaseTests, "Writes_do_not_extend_a_lease_that_is_not_renewed"),
        };

    public static IReadOnlyList<Mutant> All { get; } =
    [
        // Votes.
        new("two votes in a term", "figure 2: votedFor must be null or the candidate",
            new Edit(Elections, "(_vote is null ? Leader is null : _vote == request.From)", "true")),
        new("the vote is not persisted", "figure 2: votedFor is persistent, or a restarted voter votes again",
            new Edit(State, "new HardState(Term, _vote,", "new HardState(Term, null,")),
        new("the term is not persisted", "figure 2: currentTerm is persistent",
            new Edit(State, "new HardState(Term, _vote,", "new HardState(0, _vote,"),
            new Edit(State, "Math.Max(restored.HardState?.Term ?? 0, _log.LastTerm)", "_log.LastTerm")),
        new("half of the votes count as a majority", "section 5.2, with an even number of voters",
            new Edit(
                Folder + "Voting/Campaign.cs",
                "_granted.Count > eligible.Count / 2",
                "_granted.Count >= (eligible.Count + 1) / 2")),
        new("votes from an earlier term count", "section 5.2: only votes for the current term count",
            new Edit(Elections, "(response.Granted && response.Term != Term)", "Role != RaftRole.Candidate")),
        new("the candidate's log is not checked", "section 5.4.1: a leader must have all committed entries",
            new Edit(
                Log,
                "lastTerm > LastTerm || (lastTerm == LastTerm && lastIndex >= LastIndex)",
                "lastTerm >= 0 && lastIndex >= 0")),
        new("logs are compared only by length", "section 5.4.1: the term of the last entry is compared first",
            new Edit(
                Log,
                "lastTerm > LastTerm || (lastTerm == LastTerm && lastIndex >= LastIndex)",
                "lastTerm >= 0 && lastIndex >= LastIndex")),

        // The log.
        new("no consistency check on append", "section 5.3: the preceding entry must match",
            new Edit(
                Following,
                "append.PrevIndex < _log.SnapshotIndex || _log.TermAt(append.PrevIndex) == append.PrevTerm;",
                "append.PrevIndex <= LastIndex;")),
        new(
            "a matching append truncates the log",
            "figure 2: only a conflict deletes entries, or a reordered append removes acknowledged ones",
            new Edit(Following, "if (term == entry.Term) continue;", string.Empty)),
        new("a stale leader is accepted", "figure 2: reply false if term < currentTerm",
            new Edit(Following, "if (message.Term < Term)", "if (message.Term + 1 < Term)")),
        new(
            "a follower commits beyond the appended entries",
            "figure 2: the index of the last new entry limits commitIndex",
            new Edit(
                Following,
                "Math.Min(append.Commit, append.PrevIndex + append.Entries.Count)",
                "Math.Min(append.Commit, LastIndex)")),
        new("an earlier term's entry is committed by counting replicas", "figure 8",
            new Edit(Replication, "index > Commit && _log.TermAt(index) == Term;", "index > Commit;")),
        new("an entry is committed one replica short of a majority", "section 5.3",
            new Edit(
                Replication, "if (replicas < _eligibility.Majority)", "if (replicas < _eligibility.Majority - 1)")),
        new("a snapshot retains a conflicting log", "figure 13, step 7",
            new Edit(Log, "TermAt(snapshot.Index) == snapshot.Term;", "TermAt(snapshot.Index) is not null;")),

        // Leases.
        new(
            "voters ignore the lease",
            "thesis, section 6.4.1: another leader is elected during the current leader's trust window",
            new Edit(Elections, "var isBound = _promise.IsActiveAt(now);", "const bool isBound = false;"),
            new Edit(Elections, "&& !_promise.IsActiveAt(now) && _leadership is null", "&& _leadership is null")),
        new("a restarted voter votes immediately", "the voter has forgotten its promise to the leader",
            new Edit(
                Promise, "maxDuration > TimeSpan.Zero ? now + maxDuration : TimeSpan.MinValue", "TimeSpan.MinValue")),
        new("the promise is not persisted", "a restarted voter does not know how long it must withhold its vote",
            new Edit(State, "_promise.MaxDuration)", "TimeSpan.Zero)")),
        new(
            "a voter uses its own lease duration instead of the leader's",
            "peers may be configured with different lease durations",
            new Edit(
                Promise,
                "var until = now + leaseDuration;",
                "leaseDuration = TimeSpan.FromMilliseconds(600); var until = now + leaseDuration;")),
        new("a confirmation counts for any round", "a late response to an old round confirms the latest round",
            new Edit(Folder + "Leading/Rounds.cs", "_open.Find(r => r.Number == number)", "_open.LastOrDefault()")),
        new("trust window anchored at the confirmation", "a slow majority extends the lease",
            new Edit(
                Leading,
                "new RoundConfirmed(Term, round.Number, round.SentAt,",
                "new RoundConfirmed(Term, round.Number, now,")),
        new("first trust window anchored at the announcement", "a slow election extends the lease",
            new Edit(Leading, "new Elected(Term, anchor,", "new Elected(Term, now,")),
        new("a late release frees a later lease", "a former leader's message may be delayed",
            new Edit(Promise, "if (Term <= term)", string.Empty)),
        new("every campaign claims a leadership transfer", "the campaign disrupts a healthy leader",
            new Edit(Elections, "_log.LastTerm, _promise.ReleasedTerm)", "_log.LastTerm, Term - 1)"),
            new Edit(Elections, "&& !_promise.IsActiveAt(now) && _leadership is null", "&& _leadership is null")),
        new("the released term is inferred from the request's term", "a skipped term may have a leader",
            new Edit(Elections, "HandleRelease(now, request.ReleasedTerm);", "HandleRelease(now, request.Term - 1);")),
        new("a leader keeps renewing after its release", "thesis, section 3.10: its successor may already be elected",
            new Edit(
                Leading, "_leadership is not { IsReleasing: false } leadership", "_leadership is not { } leadership")),
        new("a shorter lease shortens the promise", "a renewal may be reordered or use another lease duration",
            new Edit(Promise, "Until = until > Until ? until : Until;", "Until = until;")),
        new("writes extend the lease", "a leader that writes but does not renew keeps the lease forever",
            new Edit(
                Replication,
                "IsRecentlyActive(peer, now)) SendAppend(now, leadership, peer, 0, TimeSpan.Zero);",
                "IsRecentlyActive(peer, now)) SendHeartbeat(now, Term, leadership.Bid.LeaseDuration);")),
        new(
            "a membership change does not wait for a lease",
            "two changes within one lease duration allow majorities that do not overlap",
            new Edit(
                Folder + "RaftState.Membership.cs", "|| leadership.CurrentConfigLeaseEnd < leadership.TrustEnd)", ")")),
        new("pre-votes from an earlier campaign count", "a leader may have contacted the voter since then",
            new Edit(
                Elections,
                "response.Campaign == _campaign!.Number && _campaign.RecordVote(",
                "_campaign!.RecordVote(")),
        new(
            "no peer campaigns as an interim leader",
            "the only candidate lacks a committed entry, and the voter that has it does not campaign",
            new Edit(Elections, "if (canVote && !granted) CampaignAsInterim(now);", string.Empty)),
        new("a candidate does not repeat the release", "voters that missed the release wait for the lease to expire",
            new Edit(Elections, "if (_promise.ReleasedTerm >= 0)", "if (_promise.ReleasedTerm > Term)")),
        new(
            "an older term's release does not wake a bound peer",
            "a peer may already be in a higher term when the term that binds it is released",
            new Edit(Transfer, "else if (wasBound && Role == RaftRole.Follower)", "else if (term > Term)")),
        new("a restart forgets the release", "the releasing peer may restart before any other peer is notified",
            new Edit(State, ".Where(e => e.Kind == EntryKind.Released)", ".Where(e => e.Index < 0)")),
        new("a release is resent for only 3 s", "a connection may be down for longer",
            new Edit(
                Releases,
                "now + _resendReleaseDelay > _resendReleaseUntil",
                "_resendReleaseDelay == MaxResendDelay || now + _resendReleaseDelay > _resendReleaseUntil")),
        new("a release is never resent", "if the only candidate misses the release, it waits for the lease to expire",
            new Edit(Transfer, "ScheduleReleaseResend(now, leadership.Bid.LeaseDuration);", string.Empty)),
        new(
            "an unannounced term binds its voters",
            "a candidate with a higher term deposes the winner but cannot be elected itself",
            new Edit(
                Leading,
                "else if (Leader is null) AnnounceRelease(now, leadership.Term, " +
                "leadership.Bid.LeaseDuration); else _promise.Release(leadership.Term);",
                string.Empty)),
        new("a lost term is never released", "voters stay bound to an announced leader that has since stepped down",
            new Edit(Releases, "if (_lostTerm < 0 || _lostTerm != term)", "if (_lostTerm >= -1)")),
        new("a term is released as soon as it is lost", "the deposed leader's trust window may still be open",
            new Edit(
                Leading,
                "if (leadership is { IsAnnounced: true, IsReleasing: false })",
                "if (leadership.Bid.LeaseDuration < TimeSpan.Zero)")),
        new("a rejection shortens the campaign", "votes in flight arrive after the campaign has ended",
            new Edit(
                Elections,
                "if (_campaign!.RecordVote(",
                "if (!response.Granted) _campaignAt = now + _settings.Slot; if (_campaign!.RecordVote(")),
        new("a read does not wait for a majority", "section 8: a deposed leader returns stale data",
            new Edit(
                Leading,
                "< _eligibility.Majority)",
                "< _eligibility.Majority && round.LeaseDuration > TimeSpan.Zero)")),
    ];
}
