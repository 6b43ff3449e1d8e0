using AspireElection.Tests.Redis;

namespace AspireElection.Tests.Mutants;

/// <summary>Defects found in other Redis lock and leader election libraries, applied to the Redis store.</summary>
internal static class RedisMutants
{
    private const string AcquireScript = "Redis/Scripts/Acquire.lua";
    private const string HandoverScript = "Redis/Scripts/Handover.lua";
    private const string RenewScript = "Redis/Scripts/Renew.lua";
    private const string FenceScript = "Redis/Scripts/Fence.lua";
    private const string QueueEntry = "Redis/Waiting/RedisQueueEntry.cs";
    private const string TermCheck = "if redis.call('GET', lease_key) ~= token .. ':' .. candidate then return 0 end";
    private const string ExistenceCheck = "if not redis.call('GET', lease_key) then return 0 end";
    private const string HolderCheck =
        "if string.match(redis.call('GET', lease_key) or '', ':(.*)$') ~= candidate then return 0 end";
    private const string NextToken =
        "math.max(stored + 1, fenced + 1, tonumber(highest_seen) + 1, tonumber(orphan) + 1, now)";

    /// <summary>The mutants that make a test hang, and so are detected only when its timeout expires.</summary>
    public static IReadOnlyList<StoreMutant> Hanging { get; } =
    [
        new(
            new(
                "the lease has no expiry",
                "a crash between SETNX and EXPIRE leaves the election without a leader until the key is deleted",
                new Edit(AcquireScript, "'NX', 'PX', lease_ms)", "'NX')"),
                // Otherwise, the next waiter would set the expiry.
                new Edit(AcquireScript, "if ttl < 0", "if false")),
            ConformanceTest("A_leader_that_stops_renewing_keeps_the_lease_until_it_expires_and_then_loses_it")),
    ];

    /// <summary>All mutants other than <see cref="Hanging"/>.</summary>
    public static IReadOnlyList<StoreMutant> All { get; } =
    [
        new(
            new(
                "a renewal does not compare the holder",
                "in Oban, the renewal matched any row, and there were two leaders for 19 days",
                new Edit(RenewScript, TermCheck, ExistenceCheck)),
            ConformanceTest("Another_candidate_cannot_renew_or_release_the_lease_with_the_holders_fencing_token")),
        new(
            new(
                "a renewal does not compare the term",
                "in River before its rewrite, a former leader kept renewing successfully",
                new Edit(RenewScript, TermCheck, HolderCheck)),
            ConformanceTest("The_holder_cannot_renew_or_release_the_lease_with_a_different_fencing_token")),
        new(
            new(
                "a release deletes any lease",
                "most hand-written Redis locks release with a plain DEL",
                new Edit(HandoverScript, TermCheck, ExistenceCheck)),
            ConformanceTest("Releasing_a_term_twice_does_not_release_the_successors_lease")),
        new(
            new(
                "a release compares only the holder",
                "an old term of a node releases the lease of its newer term",
                new Edit(HandoverScript, TermCheck, HolderCheck)),
            ConformanceTest("An_older_term_cannot_renew_or_release_a_newer_term_of_the_same_candidate")),
        new(
            new(
                "SET without NX",
                "an earlier file lease checked first and wrote later, and so overwrote a faster candidate",
                new Edit(
                    AcquireScript,
                    "if known_terms_ended and (is_own or not current) then",
                    "if known_terms_ended then"),
                new Edit(AcquireScript, "'NX', 'PX', lease_ms)", "'PX', lease_ms)")),
            ConformanceTest("A_waiter_is_not_granted_the_lease_until_the_leaders_last_renewal_expires")),
        new(
            new(
                "the token comes only from a counter",
                "the counter restarts at 1 after a data loss, and old writers pass the fence",
                new Edit(AcquireScript, NextToken, "stored + 1")),
            ConformanceTest("Fencing_tokens_keep_increasing_after_the_store_loses_its_data")),
        new(
            new(
                "the token comes only from the clock",
                "a server whose clock is behind reuses a token",
                new Edit(AcquireScript, NextToken, "now")),
            ConformanceTest(
                "A_granted_fencing_token_and_all_later_ones_exceed_the_highest_that_the_candidate_has_seen")),
        new(
            new(
                "the token ignores the highest token that the candidate has seen",
                "after a data loss, only the candidates know that token",
                new Edit(AcquireScript, "tonumber(highest_seen) + 1,", "")),
            ConformanceTest(
                "A_granted_fencing_token_and_all_later_ones_exceed_the_highest_that_the_candidate_has_seen")),
        new(
            new(
                "the last token is read from only one key",
                "that key may have been evicted",
                new Edit(AcquireScript, "fenced + 1,", "")),
            LossTest("Fencing_tokens_keep_increasing_after_the_term_key_or_the_fence_key_is_evicted")),
        new(
            new(
                "numbers are formatted with tostring",
                "Lua formats a current token as 1.79e+15",
                new Edit("Redis/Scripts/Lease.lua", "return string.format('%.0f', number)", "return tostring(number)")),
            ConformanceTest("A_free_lease_is_granted_immediately_with_a_start_time_inside_the_acquire_call")),
        new(
            new(
                "a known term is ignored after a data loss",
                "the empty store grants a lease that another node still trusts",
                new Edit(AcquireScript, "then known_terms_ended = false end", "then known_terms_ended = true end")),
            ConformanceTest("After_a_data_loss_a_candidate_waits_until_the_lease_that_it_observed_expires")),
        new(
            new(
                "an evicted lease counts as free",
                "a node that has just started leads beside the holder of that lease",
                new Edit(AcquireScript, " or restore_evicted_lease()", "")),
            EvictionTest("A_candidate_that_never_saw_the_leader_waits_for_an_evicted_lease_to_expire")),
        new(
            new(
                "a renewal does not update the copy of the lease",
                "an evicted lease is restored with the expiry of its grant",
                new Edit(RenewScript, "redis.call('HSET', term_key, 'copy', copy, 'lease', lease_ms)", "")),
            EvictionTest("An_evicted_lease_lasts_until_its_last_renewal_expires")),
        new(
            new(
                "a reservation counts as proof that all earlier terms have ended",
                "after a data loss, the releasing node may know nothing of an earlier term",
                new Edit(
                    AcquireScript,
                    "if known_terms_ended and (is_own or not current) then",
                    "if is_own or (known_terms_ended and not current) then")),
            LossTest("After_data_loss_a_waiter_with_a_reserved_lease_still_waits_for_the_earlier_term_to_expire")),
        new(
            new(
                "the grant is anchored before the wait",
                "after a long wait, the trust window has ended before the term starts, or the anchor must be guessed",
                new Edit(
                    QueueEntry,
                    "var sentAt = clock.GetTimestamp();",
                    "var sentAt = _firstSentAt == 0 ? _firstSentAt = clock.GetTimestamp() : _firstSentAt;"),
                new Edit(
                    QueueEntry,
                    "private volatile bool _reconnected;",
                    "private volatile bool _reconnected; private long _firstSentAt;")),
            ConformanceTest("A_waiters_lease_starts_after_the_previous_leaders_release")),
        new(
            new(
                "a handover notifies every waiter",
                "every waiter races for the lease as soon as it is free",
                new Edit(
                    HandoverScript,
                    "local receivers =",
                    "for _, each in ipairs(redis.call('ZRANGE', queue_key, 0, -1)) do publish('turn:' .. each, '') " +
                    "end local receivers =")),
            HandoverTest("A_release_wakes_one_of_fifty_waiters_at_the_cost_of_two_requests")),
        new(
            new(
                "a handover does not reserve the lease",
                "a new or lower-priority candidate acquires the lease before the successor",
                new Edit(
                    HandoverScript,
                    "redis.call('SET', lease_key, 'reserved:' .. best, 'PX', receivers and grace or " +
                    "format_int(lease_ms))",
                    "redis.call('DEL', lease_key)")),
            new DetectingTest(
                typeof(ReservationTests),
                "A_reserved_lease_cannot_be_acquired_by_another_candidate_even_with_a_higher_priority")),
        new(
            new(
                "a handover reserves the lease for a dead waiter",
                "each dead waiter delays the live ones by a grace period",
                new Edit(HandoverScript, "if receivers ~= 0 or", "if true or")),
            HandoverTest("A_release_skips_dead_waiters_without_extra_requests")),
        new(
            new(
                "the fence compares tokens as strings",
                "'9' sorts after '10'",
                new Edit(FenceScript, "tonumber(newest) > tonumber(token)", "newest > token")),
            ConformanceTest("A_new_leader_keeps_earlier_ledger_values_and_replaces_only_the_keys_that_it_writes")),
        new(
            new(
                "the fence ignores the holder",
                "after a data loss, two terms with the same token can both write",
                new Edit(FenceScript, "or (newest == token and writer ~= holder)", "")),
            ConformanceTest("A_ledger_write_with_the_current_fencing_token_from_a_different_candidate_is_rejected")),
        new(
            new(
                "the fence does not advance",
                "it compares tokens but records only the first one",
                new Edit(FenceScript, "redis.call('SET', fence,", "redis.call('SETNX', fence,")),
            ConformanceTest("Writes_of_an_older_term_are_rejected_without_effect_once_a_newer_term_has_written")),
    ];

    private static DetectingTest ConformanceTest(string method) => new(typeof(RedisConformance), method);

    private static DetectingTest EvictionTest(string method) => new(typeof(EvictedLeaseTests), method);

    private static DetectingTest HandoverTest(string method) => new(typeof(HandoverTests), method);

    private static DetectingTest LossTest(string method) => new(typeof(LossTests), method);
}
